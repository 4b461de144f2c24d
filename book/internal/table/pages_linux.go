package table

import (
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// pageBytes returns the size of the pages that tables get. A process that has refused large pages
// wants to save memory. So its tables return every unused small page, and take none in advance.
func pageBytes() uintptr {
	refused, err := unix.PrctlRetInt(unix.PR_GET_THP_DISABLE, 0, 0, 0, 0)
	if err == nil && refused == 1 {
		return uintptr(os.Getpagesize())
	}
	return largePage
}

// inLargePages asks the kernel to use large pages for a table. A large page needs one page fault
// instead of 512, and causes fewer TLB misses. If the kernel refuses, the table keeps normal pages.
func inLargePages(at unsafe.Pointer, size uintptr) {
	if pageBytes() == largePage {
		_ = advise(at, size, unix.MADV_HUGEPAGE)
	}
}

// unload returns the pages of a new table to the kernel, so that they take no memory until they are
// written. This is needed because the Go runtime writes zeros to a whole allocation if any part of
// that memory was used before.
func unload(at unsafe.Pointer, size uintptr) { _ = advise(at, size, unix.MADV_DONTNEED) }

// giveBack sets a table to zero, and returns its whole pages to the kernel. It returns false
// if the kernel refuses, and the caller must then clear the table.
func giveBack(at unsafe.Pointer, size uintptr) bool {
	if !advise(at, size, unix.MADV_DONTNEED) {
		return false
	}
	from, to := wholePages(at, size)
	all := unsafe.Slice((*byte)(at), size) // slicing, unlike unsafe.Add, never makes a pointer past the table's end
	clear(all[:from])
	clear(all[to:])
	return true
}

// populate makes the kernel allocate the missing pages of a range. Kernels before Linux 5.14
// refuse, which is harmless. Each system call covers at most one large page, because the process
// cannot change any memory mapping during such a call.
func populate(at unsafe.Pointer, size uintptr) {
	if pageBytes() != largePage {
		return
	}
	end := uintptr(at) + size
	for from := uintptr(at) &^ uintptr(os.Getpagesize()-1); from < end; from = from&^(largePage-1) + largePage {
		_, _, _ = unix.Syscall(unix.SYS_MADVISE, from, min(end-from, largePage-from%largePage), unix.MADV_POPULATE_WRITE)
	}
}

// wholePages returns the range of the whole pages inside a table, as byte offsets from
// the table's start.
func wholePages(at unsafe.Pointer, size uintptr) (from, to uintptr) {
	page := pageBytes()
	from = -uintptr(at) & (page - 1)
	return from, from + (size-from)&^(page-1)
}

// advise calls madvise for the whole pages inside a table, and reports whether it succeeded.
func advise(at unsafe.Pointer, size uintptr, advice int) bool {
	from, to := wholePages(at, size)
	_, _, failed := unix.Syscall(unix.SYS_MADVISE, uintptr(at)+from, to-from, uintptr(advice))
	return failed == 0
}
