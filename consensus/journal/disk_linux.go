package journal

import (
	"os"

	"exchange/internal/blocking"

	"golang.org/x/sys/unix"
)

func reserve(f *os.File, size int64) error { return unix.Fallocate(int(f.Fd()), 0, 0, size) }

// syncData waits for the file's data and what is needed to read it, but not for its times.
func syncData(f *os.File) error {
	for {
		if err := blocking.Fdatasync(int(f.Fd())); err != unix.EINTR { // interrupted before it began
			return err
		}
	}
}

func dropCache(f *os.File) { _ = unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED) }

// populate has the system give the pages of a mapping now. One that refuses gives them when needed.
func populate(b []byte) { _ = unix.Madvise(b, unix.MADV_POPULATE_WRITE) }
