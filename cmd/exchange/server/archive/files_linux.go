package archive

import (
	"os"

	"exchange/internal/blocking"

	"golang.org/x/sys/unix"
)

// dropCache frees the system's copy of what is on disk of a file, and begins to write the rest.
func dropCache(f *os.File) { _ = unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED) }

// syncData waits until the file's content is on disk.
func syncData(f *os.File) error {
	for {
		if err := blocking.Fdatasync(int(f.Fd())); err != unix.EINTR {
			return os.NewSyscallError("sync "+f.Name(), err)
		}
	}
}
