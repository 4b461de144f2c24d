package table

import (
	"os"
	"slices"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

func TestWithoutLargePagesAnEmptyTableTakesNoMemory(t *testing.T) {
	if err := unix.Prctl(unix.PR_SET_THP_DISABLE, 1, 0, 0, 0); err != nil {
		t.Skip("this kernel cannot refuse large pages:", err)
	}
	defer unix.Prctl(unix.PR_SET_THP_DISABLE, 0, 0, 0, 0)
	all := slices.Repeat([]byte{1}, 1<<20)
	inner := Make(len(all)-2, all[1:len(all)-1])
	Whole(nil, inner, new(Asked)).Fault()

	page := uintptr(os.Getpagesize())
	middle := uintptr(unsafe.Pointer(&inner[len(inner)/2])) &^ (page - 1)
	var resident byte
	_, _, failed := unix.Syscall(unix.SYS_MINCORE, middle, page, uintptr(unsafe.Pointer(&resident)))
	if failed != 0 || resident&1 != 0 {
		t.Errorf("an unused page is in memory: %d, %v", resident, failed)
	}
	if slices.Max(inner) != 0 || all[0] != 1 || all[len(all)-1] != 1 {
		t.Error("the table is not empty, or its neighbours have changed")
	}
}
