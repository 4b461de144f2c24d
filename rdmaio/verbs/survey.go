//go:build verbs && linux && cgo

package verbs

/*
#include "device.h"
*/
import "C"

import (
	"errors"
	"fmt"
	"syscall"
	"unsafe"
)

// surveyPorts lists the ports that the configuration allows, in the order of libibverbs. It skips a
// device that cannot be read, because a container often may open only some devices. Along with the
// list, it returns the error of the first such device. If the list is empty, the error is never
// nil.
func surveyPorts(cfg *Config) (all []candidate, skipped error) {
	var count C.int
	list, err := C.ibv_get_device_list(&count)
	if list == nil {
		return nil, fmt.Errorf("list the devices: %w", err)
	}
	defer C.ibv_free_device_list(list)
	for _, device := range unsafe.Slice(list, count) {
		name := C.GoString(C.ibv_get_device_name(device))
		if cfg.Device != "" && cfg.Device != name {
			continue
		}
		ports, err := surveyDevice(device, name, cfg.Port)
		if err != nil && skipped == nil {
			skipped = fmt.Errorf("%s: %w", name, err)
		}
		all = append(all, ports...)
	}
	if len(all) == 0 && skipped == nil {
		skipped = errors.New("there is no such RDMA device")
	}
	return all, skipped
}

// surveyDevice reads the device's port with the given number, or all its ports if that number is 0.
func surveyDevice(device *C.struct_ibv_device, name string, only int) (ports []candidate, err error) {
	context, err := C.ibv_open_device(device)
	if context == nil {
		return nil, fmt.Errorf("open the device: %w", err)
	}
	defer C.ibv_close_device(context)
	var about C.struct_ibv_device_attr
	if errno := C.ibv_query_device(context, &about); errno != 0 {
		return nil, result("query the device", errno)
	}
	first, last := 1, int(about.phys_port_cnt)
	if only != 0 {
		first, last = only, only
	}
	for number := first; number <= last; number++ {
		var attr C.struct_ibv_port_attr
		if errno := C.x_query_port(context, C.int(number), &attr); errno != 0 {
			return ports, fmt.Errorf("query the port %d: %w", number, syscall.Errno(errno))
		}
		ports = append(ports, candidate{
			device: name, port: number, active: attr.state == C.IBV_PORT_ACTIVE,
			infiniband: attr.link_layer == C.IBV_LINK_LAYER_INFINIBAND,
			gids:       readGIDs(context, number, int(attr.gid_tbl_len)),
		})
	}
	return ports, nil
}

// readGIDs returns the entries of a port's GID table that are in use. The table may have gaps.
func readGIDs(context *C.struct_ibv_context, port, length int) (entries []gidEntry) {
	for index := range length {
		if e, used := readGID(context, port, index); used {
			entries = append(entries, e)
		}
	}
	return entries
}

// readGID returns one entry of a port's GID table, and reports whether the entry is in use.
func readGID(context *C.struct_ibv_context, port, index int) (entry gidEntry, used bool) {
	var e C.struct_ibv_gid_entry
	if C.x_query_gid(context, C.int(port), C.int(index), &e) != 0 {
		return entry, false
	}
	roceV2 := e.gid_type == C.IBV_GID_TYPE_ROCE_V2
	return gidEntry{index: index, gid: gid(e.gid), roceV2: roceV2, netdev: int(e.ndev_ifindex)}, true
}
