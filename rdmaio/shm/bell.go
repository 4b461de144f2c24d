//go:build linux && (amd64 || arm64)

package shm

import (
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"

	"exchange/rdmaio"
)

var _ rdmaio.Ringer = (*queuePair)(nil)

// cleared is what a bell is overwritten with.
var cleared [8]byte

// Ring wakes the peer if it sleeps on the bell. That costs one load if it does not.
func (q *queuePair) Ring(offset uint64) {
	if q.state != rdmaio.StateReady || offset%8 != 0 || !q.target.fits(offset, 8) {
		return
	}
	q.owner.seen() // either the peer sees the WRITEs before it sleeps, or its bell is seen here
	bell := unsafe.Pointer(&q.target.mem[offset])
	if atomic.LoadUint64((*uint64)(bell)) == 0 {
		return
	}
	_ = q.target.store(offset, cleared[:]) // outside a window it fails, and a sleeper is woken anyway
	_, _, _ = unix.RawSyscall6(unix.SYS_FUTEX, uintptr(bell), futexWake, 1, 0, 0, 0)
}
