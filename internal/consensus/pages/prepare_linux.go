package pages

import (
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// guards has one allocation after each range that prepare has freed. These allocations are never
// touched. They separate the freed range from the unused memory after it. Otherwise a table that is
// too large for the range could begin in it and extend beyond it. The Go runtime treats freed
// memory as dirty, so it would then clear the whole table.
var guards [][]byte

// prepared has the start and end of each address range that Prepare has marked.
var prepared [][2]uintptr

// endPrepared makes the unused parts of the prepared ranges use small pages again. In a virtual
// machine, the first write to a large page can take 10 ms, and no other thread gets that processor
// meanwhile.
func endPrepared() {
	for _, p := range prepared {
		_, _, _ = unix.Syscall(unix.SYS_MADVISE, p[0], p[1]-p[0], unix.MADV_NOHUGEPAGE)
	}
}

// Prepare makes the kernel use large pages for the next size bytes that the program allocates. That
// takes one page fault instead of 512, and leaves nothing for Gather to move. Prepare allocates the
// memory on the heap, marks it, and frees it unused.
//
// Call Prepare once, when the process starts. Later the heap contains used memory, which the
// runtime would clear first. Gather ends the effect of Prepare.
func Prepare(size int) {
	if refused, err := unix.PrctlRetInt(unix.PR_GET_THP_DISABLE, 0, 0, 0, 0); err == nil && refused == 1 {
		return // This process gets no large pages, so the range would only cost memory.
	}
	// The garbage collector allocates memory of its own when prepare runs it. A first, small range
	// leaves room for that memory, so that it does not end up after the last guard allocation (see
	// guards).
	prepare(size / 16)
	prepare(size)
}

func prepare(size int) {
	b := make([]byte, size)
	from := uintptr(unsafe.Pointer(&b[0]))
	to := (from + uintptr(size)) &^ (largePage - 1)
	from = (from + largePage - 1) &^ (largePage - 1)
	if from < to {
		// If the kernel refuses, the memory just stays in small pages.
		_, _, _ = unix.Syscall(unix.SYS_MADVISE, from, to-from, unix.MADV_HUGEPAGE)
		prepared = append(prepared, [2]uintptr{from, to})
	}
	guards = append(guards, make([]byte, min(size, 16<<20)))
	runtime.KeepAlive(b)
	b = nil
	runtime.GC()
}
