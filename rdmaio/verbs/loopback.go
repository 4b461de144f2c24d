//go:build verbs && linux && cgo

package verbs

/*
#include "device.h"
*/
import "C"

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"
	"unsafe"

	"exchange/rdmaio"
)

const (
	loopbackRetries = time.Second      // how long the card tries to deliver a WRITE of the test
	loopbackTimeout = 20 * time.Second // how long the test waits for the card's completion
	loopbackPause   = 50 * time.Microsecond
)

var errWritten = errors.New("the card executed a WRITE")

// testFence tries on the card how a WRITE can be stopped. It sets p.distrust unless the access
// flags stop every forbidden WRITE. It returns an error if the card lacks what the transport needs,
// or if a read-only key does not stop a WRITE either.
func (p *Provider) testFence() error {
	l := &loopback{port: p.port}
	defer l.free()
	if err := l.allocate(); err != nil {
		return err
	}
	p.distrust = l.testFlags()
	if p.distrust != nil && errors.Is(l.testKey(), errWritten) {
		return fmt.Errorf("%w with a read-only key, so it cannot stop a deposed leader: "+
			"update its driver and firmware, or use the transport tcp", errWritten)
	}
	return nil
}

// loopback is a connection from the port to itself, with one word of memory to write to.
type loopback struct {
	port         *port
	domain       *C.struct_ibv_pd
	cq           *C.struct_ibv_cq
	target       *block
	writer, gate rcPair
}

// testFlags returns nil if the card refuses WRITEs with each set of flags that lacks RemoteWrite,
// both after a revocation and on a new connection.
func (l *loopback) testFlags() error {
	for _, rest := range []rdmaio.Access{rdmaio.RemoteRead, 0} {
		if err := l.testRevocation(rest); err != nil {
			return err
		}
		if err := l.connect(rest); err != nil {
			return err
		}
		if err := l.expectRefusal(l.target.mrs[0]); err != nil {
			return fmt.Errorf("%w that the access flags never allowed", err)
		}
	}
	return nil
}

// testRevocation grants RemoteWrite, writes, leaves only the permissions in rest, and writes again.
func (l *loopback) testRevocation(rest rdmaio.Access) error {
	if err := l.connect(rest); err != nil {
		return err
	}
	if err := l.gate.setAccess(rest | rdmaio.RemoteWrite); err != nil {
		return err
	}
	if l.write(l.target.mrs[0], 0) != rdmaio.Success {
		return errors.New("an allowed WRITE from the port to itself failed")
	}
	if err := l.gate.setAccess(rest); err != nil {
		return err
	}
	if err := l.expectRefusal(l.target.mrs[0]); err != nil {
		return fmt.Errorf("%w that the access flags had revoked", err)
	}
	return nil
}

// testKey returns nil if the card refuses a WRITE with a read-only key.
func (l *loopback) testKey() error {
	if err := l.connect(rdmaio.RemoteRead | rdmaio.RemoteWrite); err != nil {
		return err
	}
	return l.expectRefusal(l.target.readOnly)
}

// expectRefusal returns nil if a WRITE with the key is refused and leaves the memory unchanged.
func (l *loopback) expectRefusal(key *C.struct_ibv_mr) error {
	forbidden := rand.Uint64() | 1
	status := l.write(key, forbidden)
	word := atomic.LoadUint64((*uint64)(unsafe.Pointer(&l.target.mem[0])))
	switch {
	case status == rdmaio.Success || word == forbidden:
		return errWritten
	case status != rdmaio.RemoteAccessError:
		return errors.New("the card did not answer a WRITE")
	}
	return nil
}

// write writes the value to the target, and waits for the outcome.
func (l *loopback) write(key *C.struct_ibv_mr, value uint64) rdmaio.Status {
	lane := &C.struct_x_lane{qp: l.writer.c, staged: 1}
	post := &lane.posts[0]
	post.wr_id = C.uint64_t(rand.Uint64())
	post.opcode, post.flags = C.IBV_WR_RDMA_WRITE, C.IBV_SEND_INLINE|C.IBV_SEND_SIGNALED
	post.remote, post.rkey, post.length = C.uint64_t(l.target.address()), key.rkey, 8
	*(*uint64)(unsafe.Pointer(&post.data)) = value
	C.x_flush(lane)
	deadline := time.Now().Add(loopbackTimeout)
	for lane.refused == 0 && time.Now().Before(deadline) {
		var done C.struct_x_done
		switch n := C.x_round(nil, 0, l.cq, &done, 1); {
		case n < 0:
			return rdmaio.RetryExceeded
		case n == 0 || done.wr_id != post.wr_id:
			time.Sleep(loopbackPause)
		case done.status == C.IBV_WC_SUCCESS:
			return rdmaio.Success
		default:
			status, _ := statusOf(uint32(done.status))
			return status
		}
	}
	return rdmaio.RetryExceeded
}

// connect connects two new queue pairs to each other. The gate gets the given permissions.
func (l *loopback) connect(a rdmaio.Access) error {
	if err := l.renew(); err != nil {
		return err
	}
	from := l.port.latest.Load()
	psn := rand.Uint32() & 0xffffff
	timeout := timeoutCode(loopbackRetries)
	if err := l.gate.connect(from, from.end(l.writer.number(), psn), psn, a, timeout); err != nil {
		return err
	}
	return l.writer.connect(from, from.end(l.gate.number(), psn), psn, 0, timeout)
}

// renew replaces both queue pairs with new ones.
func (l *loopback) renew() error {
	for _, q := range []*rcPair{&l.writer, &l.gate} {
		if err := q.destroy(); err != nil {
			return err
		}
		if err := q.create(); err != nil {
			return err
		}
	}
	return nil
}

// allocate takes the card's resources. After an error, free releases those that were taken.
func (l *loopback) allocate() (err error) {
	l.domain, err = C.ibv_alloc_pd(l.port.c.context)
	if l.domain == nil {
		return fmt.Errorf("protection domain: %w", err)
	}
	l.cq, err = C.ibv_create_cq(l.port.c.context, 16, nil, nil, 0)
	if l.cq == nil {
		return fmt.Errorf("completion queue: %w", err)
	}
	l.target, err = newBlock(8)
	if err != nil {
		return err
	}
	if err := l.target.register(0, l.domain, true); err != nil {
		return err
	}
	if err := l.target.registerReadOnly(l.domain); err != nil {
		return err
	}
	l.writer = rcPair{port: l.port, pd: l.domain, cq: l.cq, size: 2}
	l.gate = rcPair{port: l.port, pd: l.domain, cq: l.cq, size: 1}
	if err := l.renew(); err != nil {
		return fmt.Errorf("%w: the card must support reliable connections (RC)", err)
	}
	return nil
}

func (l *loopback) free() {
	_ = l.writer.destroy()
	_ = l.gate.destroy()
	if l.target != nil {
		l.target.free()
	}
	if l.cq != nil {
		C.ibv_destroy_cq(l.cq)
	}
	if l.domain != nil {
		C.ibv_dealloc_pd(l.domain)
	}
}
