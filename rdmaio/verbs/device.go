//go:build verbs && linux && cgo

package verbs

/*
#cgo LDFLAGS: -libverbs
#include <stdlib.h>
#include "device.h"
*/
import "C"

import (
	"errors"
	"fmt"
	"sync/atomic"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"exchange/rdmaio"
	"exchange/rdmaio/internal/contract"
)

// softVendor is the vendor id of Soft-RoCE, the kernel's software implementation of RoCE.
const softVendor = 0xffffff

// port is an open RDMA device, together with the port that this process uses.
type port struct {
	c      *C.struct_x_port
	name   string // such as "mlx5_0 port 1"
	reason string // why this port was chosen
	soft   bool   // the device is Soft-RoCE, so a revocation must call port.quiesce
	// longest is the port's maximum message size in bytes, rounded down to whole 8-byte words and
	// limited to 1 GiB.
	longest int

	choice       choice
	partitionKey int                  // from Config.PartitionKey
	latest       atomic.Pointer[path] // what findPath has found last; never nil after openPort
}

// openPort chooses a port by the configuration and the process's own address, and opens it.
func openPort(cfg *Config, own ownAddress) (*port, error) {
	p, err := openChosenPort(cfg, own)
	if err != nil {
		return nil, fmt.Errorf("verbs: device %q port %d: %w: ibv_devinfo -v lists devices, ports and GIDs",
			cfg.Device, cfg.Port, err)
	}
	return p, nil
}

func openChosenPort(cfg *Config, own ownAddress) (*port, error) {
	all, skipped := surveyPorts(cfg)
	if len(all) == 0 {
		return nil, skipped
	}
	chosen, err := choosePort(all, own, cfg.GIDIndex)
	if err != nil {
		return nil, err
	}
	p := &port{name: chosen.name(), reason: chosen.reason, choice: chosen}
	switch {
	case cfg.Device != "":
		p.reason = "the configuration names the device"
	case chosen.has(own):
	case cfg.Port != 0:
		p.reason = "the configuration names the port, and this is the first device on which it is active"
	case skipped != nil:
		p.reason += fmt.Sprintf(" (not examined: %v)", skipped)
	}
	device := C.CString(chosen.device)
	defer C.free(unsafe.Pointer(device))
	p.c = (*C.struct_x_port)(C.calloc(1, C.sizeof_struct_x_port))
	if C.x_open(p.c, device, C.int(chosen.port)) != 0 {
		err := fmt.Errorf("%s: %s: %w", p.name, C.GoString(p.c.failed), syscall.Errno(p.c.error))
		C.free(unsafe.Pointer(p.c))
		return nil, err
	}
	p.c.traffic_class, p.c.service_level = C.int(cfg.TrafficClass), C.int(cfg.ServiceLevel)
	p.partitionKey = cfg.PartitionKey
	p.latest.Store(&path{source: gidEntry{index: chosen.gidIndex}})
	// The port may have gone down since it was chosen. The device was not open then, so there is no
	// event for that, but findPath notices it.
	if _, err := p.findPath(); err != nil {
		p.close()
		return nil, err
	}
	p.soft = p.c.vendor == softVendor
	const most = 1 << 30 // the length of a work request must fit into 32 bits
	p.longest = int(min(uint64(p.c.longest), most)) &^ 7
	if p.longest == 0 {
		p.longest = most
	}
	return p, nil
}

// Probe returns nil if the system has an RDMA device that can be opened. Otherwise its error says
// what to do. The device's ports need not have a link.
func Probe() error {
	switch n := int(C.x_devices()); {
	case n < 0:
		return fmt.Errorf("verbs: list RDMA devices: %w: is the module ib_uverbs loaded?", syscall.Errno(-n))
	case n == 0:
		return errors.New("verbs: no RDMA device: install a card, " +
			"or add Soft-RoCE with `rdma link add rxe0 type rxe netdev DEVICE`")
	}
	if all, skipped := surveyPorts(&Config{}); len(all) == 0 {
		return fmt.Errorf("verbs: %w: ibv_devinfo -v lists the devices", skipped)
	}
	return nil
}

func (p *port) close() {
	if p.c != nil {
		C.ibv_close_device(p.c.context)
		C.free(unsafe.Pointer(p.c))
		p.c = nil
	}
}

func (p *port) describe() string {
	layer := "RoCE"
	if p.c.infiniband != 0 {
		layer = "InfiniBand"
	}
	source := p.latest.Load().source
	return fmt.Sprintf("%s GID %d (%s, %s)", p.name, source.index, layer, gidText(source.gid))
}

// rcPair is one of the card's queue pairs, of the type RC (reliable connection). A queue pair
// serves one connection, and is then destroyed. It is never reset, because some drivers report
// success for RESET and move the queue pair to ERROR.
type rcPair struct {
	c    *C.struct_ibv_qp // nil until create, and after destroy
	port *port
	pd   *C.struct_ibv_pd
	cq   *C.struct_ibv_cq
	size int
}

func (q *rcPair) create() error {
	var errno C.int
	q.c = C.x_create(q.pd, q.cq, C.int(q.size), &errno)
	if q.c == nil {
		return fmt.Errorf("verbs: create a queue pair of %d work requests: %w", q.size, syscall.Errno(errno))
	}
	return nil
}

// destroy stops the queue pair and removes it from the card, if it exists.
func (q *rcPair) destroy() error {
	if q.c == nil {
		return nil
	}
	_ = q.toError() // an error does not matter, because only the destruction is relied on
	if err := result("destroy a queue pair", C.ibv_destroy_qp(q.c)); err != nil {
		return err
	}
	q.c = nil
	return nil
}

// number returns the card's number for the queue pair, which must exist.
func (q *rcPair) number() uint32 { return uint32(q.c.qp_num) }

func accessFlags(a rdmaio.Access) C.int {
	flags := C.int(0)
	if a&rdmaio.RemoteRead != 0 {
		flags |= C.IBV_ACCESS_REMOTE_READ
	}
	if a&rdmaio.RemoteWrite != 0 {
		flags |= C.IBV_ACCESS_REMOTE_WRITE
	}
	return flags
}

func result(what string, errno C.int) error {
	if errno == 0 {
		return nil
	}
	return fmt.Errorf("%s: %w", what, syscall.Errno(errno))
}

// connect connects a new queue pair to the remote endpoint. It moves the queue pair through INIT
// and RTR to RTS.
func (q *rcPair) connect(
	from *path, remote endpoint, psn uint32, a rdmaio.Access, timeout uint8,
) error {
	errno := C.x_to_init(q.c, q.port.c, C.int(from.partitionIndex), accessFlags(a))
	if errno != 0 {
		return result("queue pair to INIT", errno)
	}
	local, r := cardPath(from, remote)
	errno = C.x_to_ready(q.c, q.port.c, &local, &r, C.uint32_t(psn), accessFlags(a),
		C.int(timeout), retryCount, rnrRetries)
	if errno != 0 {
		return fmt.Errorf("%s cannot connect GID %s to GID %s: queue pair to RTR and RTS: %w",
			q.port.name, gidText(from.source.gid), gidText(remote.gid), syscall.Errno(errno))
	}
	return nil
}

// resolve returns when the kernel has the remote endpoint's Ethernet address, or has given up. It
// does not use the card's queue pair, so any goroutine may call it. It leaves all other faults of
// the path to connect, which reports them without waiting.
func (q *rcPair) resolve(from *path, remote endpoint) error {
	local, r := cardPath(from, remote)
	errno := syscall.Errno(C.x_resolve(q.pd, q.port.c, &local, &r))
	if errno != syscall.ETIMEDOUT && errno != syscall.EHOSTUNREACH {
		return nil
	}
	return fmt.Errorf("%s cannot connect GID %s to GID %s: find the Ethernet address: %w",
		q.port.name, gidText(from.source.gid), gidText(remote.gid), errno)
}

// cardPath converts both ends of a connection for the functions in device.c.
func cardPath(from *path, remote endpoint) (C.struct_x_path, C.struct_x_end) {
	local := C.struct_x_path{gid_index: C.int(from.source.index), mtu: C.int(from.mtu)}
	if from.needsGRH {
		local.needs_grh = 1
	}
	r := C.struct_x_end{
		qpn: C.uint32_t(remote.qpn), psn: C.uint32_t(remote.psn), lid: C.uint16_t(remote.lid),
		mtu: C.int(remote.mtu), reads: C.int(remote.reads),
	}
	for i, b := range remote.gid {
		r.gid[i] = C.uint8_t(b)
	}
	if remote.needsGRH {
		r.needs_grh = 1
	}
	return local, r
}

func (q *rcPair) toError() error { return result("queue pair to ERROR", C.x_to_error(q.c)) }

func (q *rcPair) setAccess(a rdmaio.Access) error {
	return result("access flags", C.x_set_access(q.c, accessFlags(a)))
}

// block is memory that is registered with the card in every protection domain. It is either a
// region that peers may access, or a local buffer.
//
// The memory is a shared anonymous mapping. With a private mapping, copy-on-write after a fork
// could give the process other pages than those that the card uses.
type block struct {
	mem  []byte // rounded up to whole pages
	size int
	mrs  [rdmaio.MaxPDs]*C.struct_ibv_mr
	// readOnly is a second registration of a region, whose key allows no WRITE. It exists only on a
	// card whose access flags are not trusted.
	readOnly *C.struct_ibv_mr
}

func newBlock(size int) (*block, error) {
	page := unix.Getpagesize()
	mem, err := unix.Mmap(-1, 0, (size+page-1)/page*page, unix.PROT_READ|unix.PROT_WRITE,
		unix.MAP_SHARED|unix.MAP_ANONYMOUS|unix.MAP_POPULATE)
	if err != nil {
		return nil, fmt.Errorf("%w: free some memory or allocate less", err)
	}
	return &block{mem: mem, size: size}, nil
}

// register registers the block with the card in a protection domain. If reachable is true, peers
// may access the block. That is allowed only for the domain's own region.
func (r *block) register(pd rdmaio.PD, domain *C.struct_ibv_pd, reachable bool) (err error) {
	access := C.int(C.IBV_ACCESS_LOCAL_WRITE)
	if reachable {
		access |= C.IBV_ACCESS_REMOTE_READ | C.IBV_ACCESS_REMOTE_WRITE
	}
	r.mrs[pd], err = r.pin(domain, access)
	return err
}

// registerReadOnly gives a region its read-only key.
func (r *block) registerReadOnly(domain *C.struct_ibv_pd) (err error) {
	r.readOnly, err = r.pin(domain, C.IBV_ACCESS_LOCAL_WRITE|C.IBV_ACCESS_REMOTE_READ)
	return err
}

// pin registers the block once more. Each registration counts against the limit of locked memory.
func (r *block) pin(domain *C.struct_ibv_pd, access C.int) (*C.struct_ibv_mr, error) {
	mr, err := C.x_register(domain, C.uint64_t(r.address()), C.uint64_t(r.size), access)
	if mr == nil {
		return nil, fmt.Errorf("pin %d bytes for the card: %w: raise the limit of locked memory "+
			"(ulimit -l, or LimitMEMLOCK in systemd) or register less", r.size, err)
	}
	return mr, nil
}

func (r *block) address() uint64 { return uint64(uintptr(unsafe.Pointer(unsafe.SliceData(r.mem)))) }

func (r *block) unregister(pd rdmaio.PD) {
	if r.mrs[pd] != nil {
		C.ibv_dereg_mr(r.mrs[pd])
		r.mrs[pd] = nil
	}
}

func (r *block) free() {
	for pd := range r.mrs {
		r.unregister(rdmaio.PD(pd))
	}
	if r.readOnly != nil {
		C.ibv_dereg_mr(r.readOnly)
		r.readOnly = nil
	}
	if r.mem != nil {
		_ = unix.Munmap(r.mem)
		r.mem = nil
	}
}

func (r *block) holds(b []byte) bool { return r.mem != nil && contract.Inside(b, r.mem[:r.size]) }
