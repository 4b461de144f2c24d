//go:build linux

package shm

import (
	"fmt"
	"runtime"
	"sync"
	"unsafe"

	"golang.org/x/sys/cpu"
	"golang.org/x/sys/unix"

	"exchange/rdmaio"
)

// On amd64, a signal handler catches a store that the write protection denies:
//
//  1. A store in storeFenced hits a write-protected page, and the kernel raises SIGBUS.
//  2. busHandler, which is installed in front of Go's handler, sees that the fault is in
//     storeFenced. It passes every other SIGBUS on to Go's handler.
//  3. The thread continues in storeDenied, which returns true to the caller of storeFenced.
//
// So a permitted store costs only the copy. A defer and a recover would cost more than all the rest
// of a short WRITE.

// The variable wide is true if aligned 16-byte stores are never torn. Processors with AVX guarantee
// that (Intel SDM volume 3, "Guaranteed Atomic Operations").
//
//lint:ignore U1000 read by fault_amd64.s
var wide = cpu.X86.HasAVX

// storeStart and storeEnd are the bounds of the code of storeFenced. goHandler is the SIGBUS
// handler that Go had installed.
//
//lint:ignore U1000 read by fault_amd64.s
var storeStart, storeEnd, goHandler uintptr

// storeFenced copies n bytes to memory that may be write-protected, each aligned 8-byte word by one
// store. It reports whether a store was denied.
//
//go:noescape
func storeFenced(dst, src unsafe.Pointer, n uintptr) (denied bool)

func addresses() (store, handler uintptr)

// kernelSigaction is the kernel's struct sigaction on amd64.
type kernelSigaction struct{ handler, flags, restorer, mask uintptr }

func sigaction(new, old *kernelSigaction) error {
	_, _, e := unix.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(unix.SIGBUS),
		uintptr(unsafe.Pointer(new)), uintptr(unsafe.Pointer(old)), unsafe.Sizeof(old.mask), 0, 0)
	if e != 0 {
		return e
	}
	return nil
}

// catchFaults installs the SIGBUS handler that makes storeFenced return after a denied store. It
// must succeed before the first store.
var catchFaults = sync.OnceValue(func() error {
	var a kernelSigaction
	if err := sigaction(nil, &a); err != nil {
		return fmt.Errorf("read the handler of SIGBUS: %w", err)
	}
	store, handler := addresses()
	for storeStart, storeEnd = store, store; ; storeEnd++ { // Find the end of storeFenced.
		if f := runtime.FuncForPC(storeEnd); f == nil || f.Entry() != store {
			break
		}
	}
	goHandler, a.handler = a.handler, handler
	const ignoredOrDefault = 1
	if storeEnd == store || goHandler <= ignoredOrDefault {
		return fmt.Errorf("there is no handler of SIGBUS to call after ours")
	}
	if err := sigaction(&a, nil); err != nil {
		return fmt.Errorf("set a handler of SIGBUS: %w", err)
	}
	return nil
})

// store copies src into the mapping at offset. The range must lie within the mapping. If store
// reaches a protected page, it returns RemoteAccessError, and may have written a part of src.
func (a *armed) store(offset uint64, src []byte) rdmaio.Status {
	if storeFenced(unsafe.Add(unsafe.Pointer(unsafe.SliceData(a.mem)), offset),
		unsafe.Pointer(unsafe.SliceData(src)), uintptr(len(src))) {
		return rdmaio.RemoteAccessError
	}
	return rdmaio.Success
}
