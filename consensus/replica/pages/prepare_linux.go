package pages

import (
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// guards lie behind memory that was given back, and are never touched. Without them a larger table
// would begin in that memory, which counts as used: the runtime would clear the whole table.
var guards [][]byte

// prepared are the ranges of Prepare, from and to.
var prepared [][2]uintptr

// endPrepared leaves what was not used of them to small pages. In a virtual machine the first write
// to a large one can take 10 ms, in which no other thread gets that processor.
func endPrepared() {
	for _, p := range prepared {
		_, _, _ = unix.Syscall(unix.SYS_MADVISE, p[0], p[1]-p[0], unix.MADV_NOHUGEPAGE)
	}
}

// Prepare has the kernel use large pages for what the program allocates next, up to so many bytes:
// one fault in place of 512, and nothing to Gather. The memory is taken from the heap, marked, and
// given back unused. Call it once, when the process starts: later the heap has used memory, which
// would be cleared first. Gather ends it.
func Prepare(size int) {
	prepare(size / 16) // room for the collector's own memory, which must not lie behind the last guard
	prepare(size)
}

func prepare(size int) {
	b := make([]byte, size)
	from := uintptr(unsafe.Pointer(&b[0]))
	to := (from + uintptr(size)) &^ (largePage - 1)
	from = (from + largePage - 1) &^ (largePage - 1)
	if from < to {
		// A kernel that refuses leaves everything as it is.
		_, _, _ = unix.Syscall(unix.SYS_MADVISE, from, to-from, unix.MADV_HUGEPAGE)
		prepared = append(prepared, [2]uintptr{from, to})
	}
	guards = append(guards, make([]byte, min(size, 16<<20)))
	runtime.KeepAlive(b)
	b = nil
	runtime.GC()
}
