package disk

import (
	"io/fs"
	"os"

	"exchange/internal/blocking"

	"golang.org/x/sys/unix"
)

// Sync waits for the file's data and what is needed to read it, but not for its times.
func Sync(f *os.File) error {
	for {
		switch err := blocking.Fdatasync(int(f.Fd())); err {
		case nil:
			return nil
		case unix.EINTR: // before it began
		default:
			return &fs.PathError{Op: "sync", Path: f.Name(), Err: err}
		}
	}
}

// DropCache frees the system's copy of what is on disk of a file, and begins to write the rest.
// The next writes then use that memory: fresh memory costs more than a write, above all in a
// virtual machine.
func DropCache(f *os.File) { _ = unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED) }
