package thread

import (
	"syscall"
	"unsafe"
)

const rusageThread = 1

// Preempted returns how often the kernel has preempted the calling thread. Only the difference
// between two calls is meaningful.
func Preempted() int64 {
	var u syscall.Rusage
	_, _, _ = syscall.RawSyscall(syscall.SYS_GETRUSAGE, rusageThread, uintptr(unsafe.Pointer(&u)), 0)
	return int64(u.Nivcsw)
}
