package disk

import (
	"errors"
	"os"
	"syscall"
	"testing"
)

func TestAWriteToAFullDiskFails(t *testing.T) {
	f, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for _, bytes := range []int{longWrite - 1, longWrite} {
		if n, err := WriteAt(f, make([]byte, bytes), 0); n != 0 || !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("%d of %d bytes were written: %v", n, bytes, err)
		}
	}
}
