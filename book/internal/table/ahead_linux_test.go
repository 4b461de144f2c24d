package table

import (
	"os"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

func TestPagesAreThereBeforeTheyAreWritten(t *testing.T) {
	const words, front = 16 * largePage / 8, 4*largePage/8 + 3
	all, page := Make[uint64](words, nil), uintptr(os.Getpagesize())
	present := func(word int) bool {
		var is byte
		_, _, failed := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&all[word]))&^(page-1), 1, uintptr(unsafe.Pointer(&is)))
		return failed == 0 && is&1 != 0
	}
	if !advise(unsafe.Pointer(&all[0]), 2*largePage, unix.MADV_POPULATE_WRITE) {
		t.Skip("the kernel is older than 5.14")
	}
	all[front] = 7
	Next(nil, all, front, new(Asked)).Fault()
	if next := front + largePage/8 - 1; !present(next) || present(next+2*largePage/8) || all[front] != 7 {
		t.Errorf("the next page is there: %v, a later one: %v; a word is %d", present(next), present(next+2*largePage/8), all[front])
	}
}
