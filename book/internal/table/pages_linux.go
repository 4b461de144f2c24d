package table

import (
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// inLargePages asks the kernel to use large pages for a table. A large page needs one page fault
// instead of 512, and causes fewer TLB misses. If the kernel refuses, the table keeps normal pages.
func inLargePages(at unsafe.Pointer, size uintptr) {
	_ = advise(at, size, unix.MADV_HUGEPAGE)
}

// unload returns the pages of a new table to the kernel, so that they take no memory until they are
// written. This is needed because the Go runtime writes zeros to a whole allocation if any part of
// that memory was used before.
func unload(at unsafe.Pointer, size uintptr) { _ = advise(at, size, unix.MADV_DONTNEED) }

// giveBack sets a table to zero, and returns its whole large pages to the kernel. It returns false
// if the kernel refuses, and the caller must then clear the table.
func giveBack(at unsafe.Pointer, size uintptr) bool {
	if !advise(at, size, unix.MADV_DONTNEED) {
		return false
	}
	from, to := wholeLargePages(at, size)
	all := unsafe.Slice((*byte)(at), size) // slicing, unlike unsafe.Add, never makes a pointer past the table's end
	clear(all[:from])
	clear(all[to:])
	return true
}

// populate makes the kernel allocate the missing pages of a range. Kernels before Linux 5.14
// refuse, which is harmless. Each system call covers at most one large page, because the process
// cannot change any memory mapping during such a call.
func populate(at unsafe.Pointer, size uintptr) {
	end := uintptr(at) + size
	for from := uintptr(at) &^ uintptr(os.Getpagesize()-1); from < end; from = from&^(largePage-1) + largePage {
		_, _, _ = unix.Syscall(unix.SYS_MADVISE, from, min(end-from, largePage-from%largePage), unix.MADV_POPULATE_WRITE)
	}
}

// wholeLargePages returns the range of the whole large pages inside a table, as byte offsets from
// the table's start.
func wholeLargePages(at unsafe.Pointer, size uintptr) (from, to uintptr) {
	from = -uintptr(at) & (largePage - 1)
	return from, from + (size-from)&^(largePage-1)
}

// advise calls madvise for the whole large pages inside a table, and reports whether it succeeded.
func advise(at unsafe.Pointer, size uintptr, advice int) bool {
	from, to := wholeLargePages(at, size)
	_, _, failed := unix.Syscall(unix.SYS_MADVISE, uintptr(at)+from, to-from, uintptr(advice))
	return failed == 0
}
