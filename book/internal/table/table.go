// Package table allocates a market's large tables, and provides the hash chains that index them.
//
// A table is allocated at the size that the limits require, and never grows, so no order waits
// while a table is copied. Each table fills from its start, and the kernel allocates a page only
// when that page is first written. So a market's real memory use depends on the most orders and
// client order ids that it has had at one time, and not on its limits.
package table

import (
	"errors"
	"fmt"
	"unsafe"
)

// Make returns a table of n zero elements. If old has length n, Make clears old and returns it.
// Otherwise Make allocates a new table, and asks the kernel for large pages if the table is big
// enough.
func Make[T any](n int, old []T) []T {
	size := uintptr(n) * unsafe.Sizeof(*new(T))
	if len(old) == n {
		if size < 2*pageBytes() || !giveBack(unsafe.Pointer(unsafe.SliceData(old)), size) {
			clear(old)
		}
		return old
	}
	t := make([]T, n)
	if size >= 2*pageBytes() {
		unload(unsafe.Pointer(unsafe.SliceData(t)), size)
		inLargePages(unsafe.Pointer(unsafe.SliceData(t)), size)
	}
	return t
}

// MakeSparse returns a table of n zero elements, of which most markets use only a few. It never
// asks for large pages. In a process that refuses those, the table takes no memory until it is
// written.
func MakeSparse[T any](n int) []T {
	if pageBytes() == largePage {
		return make([]T, n)
	}
	return Make[T](n, nil)
}

// largePage is the size in bytes of a large page, which Linux calls a transparent huge page.
const largePage = 2 << 20

// ErrTooSmall means that a table has no room for what the market must store. Package book exports
// it as ErrTables.
var ErrTooSmall = errors.New("book: the tables are too small for this market")

// Outgrown returns an error that wraps ErrTooSmall, and names the setting that must be raised.
func Outgrown(setting string) error { return fmt.Errorf("%w: raise %s", ErrTooSmall, setting) }
