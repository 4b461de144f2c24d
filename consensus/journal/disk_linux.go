package journal

import (
	"os"

	"golang.org/x/sys/unix"
)

func reserve(f *os.File, size int64) error { return unix.Fallocate(int(f.Fd()), 0, 0, size) }

// populate faults in the pages of a mapping now. If the kernel refuses, they are faulted in on
// first use.
func populate(b []byte) { _ = unix.Madvise(b, unix.MADV_POPULATE_WRITE) }
