//go:build verbs && linux && cgo

package verbs

/*
#include "device.h"
*/
import "C"

import "fmt"

// path has the addresses and settings with which a connection sends from the local port. All of
// them may change while the process runs: a network manager removes an address and adds it again,
// or a subnet manager assigns other LIDs and partitions. So each connection gets a new path.
type path struct {
	source         gidEntry
	lid            uint16
	partitionIndex int
	mtu, reads     uint8
	needsGRH       bool
}

// end returns the endpoint that a peer needs to connect to a queue pair with this path.
func (p *path) end(qpn, psn uint32) endpoint {
	return endpoint{
		qpn: qpn, psn: psn,
		lid: p.lid, gid: p.source.gid, mtu: p.mtu, reads: p.reads, needsGRH: p.needsGRH,
	}
}

// findPath reads the port's present path. It fails while the port is down, or lacks its address or
// its partition. Any goroutine may call it.
func (p *port) findPath() (*path, error) {
	var attr C.struct_ibv_port_attr
	if errno := C.x_query_port(p.c.context, p.c.port, &attr); errno != 0 {
		return nil, result(p.name+": query the port", errno)
	}
	if attr.state != C.IBV_PORT_ACTIVE {
		return nil, p.choice.downError()
	}
	source, err := p.findSource(int(attr.gid_tbl_len))
	if err != nil {
		return nil, err
	}
	partitionIndex, err := p.findPartition()
	if err != nil {
		return nil, err
	}
	found := &path{
		source: source, lid: uint16(attr.lid), partitionIndex: partitionIndex,
		mtu: uint8(attr.active_mtu), reads: uint8(p.c.reads),
		needsGRH: attr.flags&C.IBV_QPF_GRH_REQUIRED != 0,
	}
	p.latest.Store(found)
	return found, nil
}

// findSource returns the entry of the GID table that packets are sent from. It tries the index of
// the last path first, because reading the table takes a system call for each entry.
func (p *port) findSource(tableLength int) (gidEntry, error) {
	last, used := readGID(p.c.context, p.choice.port, p.latest.Load().source.index)
	if used && p.choice.suits(last) {
		return last, nil
	}
	return p.choice.findGID(readGIDs(p.c.context, p.choice.port, tableLength))
}

// findPartition returns the index of the configured partition in the port's table.
func (p *port) findPartition() (int, error) {
	if p.partitionKey == 0 {
		return 0, nil
	}
	// Limited members of a partition cannot reach each other, so the port must be a full member.
	const fullMember = 0x8000
	key := p.partitionKey | fullMember
	index := int(C.x_find_partition(p.c, C.uint16_t(key)))
	if index < 0 {
		return 0, fmt.Errorf("%s lacks the partition key %#x: "+
			"make it a full member in the subnet manager", p.name, key)
	}
	return index, nil
}
