package table

import (
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// inLargePages has the kernel use large pages for a table: one fault in place of 512, and fewer
// look-ups of addresses. One that refuses leaves all as it is.
func inLargePages(at unsafe.Pointer, size uintptr) {
	_ = advise(at, size, unix.MADV_HUGEPAGE)
}

// unload gives back the pages of a new table. The runtime fills all of it with zeros if any part
// was used before.
func unload(at unsafe.Pointer, size uintptr) { _ = advise(at, size, unix.MADV_DONTNEED) }

// giveBack gives the memory of a table back to the kernel. It is zero then, as that of a new one.
func giveBack(at unsafe.Pointer, size uintptr) bool {
	if !advise(at, size, unix.MADV_DONTNEED) {
		return false
	}
	from, to := inner(at, size)
	all := unsafe.Slice((*byte)(at), size) // slicing it makes no pointer past the table's end
	clear(all[:from])
	clear(all[to:])
	return true
}

// populate has the kernel give the pages of a range that it has not given yet. One before 5.14
// refuses. Each call has one large page at most, since the process can change no mapping meanwhile.
func populate(at unsafe.Pointer, size uintptr) {
	end := uintptr(at) + size
	for from := uintptr(at) &^ uintptr(os.Getpagesize()-1); from < end; from = from&^(largePage-1) + largePage {
		_, _, _ = unix.Syscall(unix.SYS_MADVISE, from, min(end-from, largePage-from%largePage), unix.MADV_POPULATE_WRITE)
	}
}

// inner is where the whole large pages of a table begin and end, in bytes from its start.
func inner(at unsafe.Pointer, size uintptr) (from, to uintptr) {
	from = -uintptr(at) & (largePage - 1)
	return from, from + (size-from)&^(largePage-1)
}

func advise(at unsafe.Pointer, size uintptr, advice int) bool {
	from, to := inner(at, size)
	_, _, failed := unix.Syscall(unix.SYS_MADVISE, uintptr(at)+from, to-from, uintptr(advice))
	return failed == 0
}
