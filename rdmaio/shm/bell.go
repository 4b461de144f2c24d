//go:build linux && (amd64 || arm64)

package shm

import (
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"

	"exchange/rdmaio"
)

var _ rdmaio.Ringer = (*queuePair)(nil)

// cleared is the zero word with which Ring resets the futex word on which a peer sleeps.
var cleared [8]byte

// Ring wakes the peer if the peer sleeps on the bell at the offset. A bell is a futex word in the
// peer's region, which the peer sets before it sleeps. If the bell is not set, Ring makes no system
// call.
func (q *queuePair) Ring(offset uint64) {
	if q.state != rdmaio.StateReady || offset%8 != 0 || !q.target.fits(offset, 8) {
		return
	}
	// flushWrites is a memory barrier that prevents a lost wake-up. After it, either the peer sees
	// the WRITEs before it sleeps, or the load below sees that the peer has set the futex word.
	q.owner.flushWrites()
	bell := unsafe.Pointer(&q.target.mem[offset])
	if atomic.LoadUint64((*uint64)(bell)) == 0 {
		return
	}
	// This store fails if that part of the region is not writable at present (see Config.Window).
	// The futex call still wakes the peer.
	_ = q.target.store(offset, cleared[:])
	_, _, _ = unix.RawSyscall6(unix.SYS_FUTEX, uintptr(bell), futexWake, 1, 0, 0, 0)
}
