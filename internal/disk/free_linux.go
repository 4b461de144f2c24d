package disk

import (
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// Free gives the space of a range of a file back to the file system. The range then reads as zeros.
// The error is errors.ErrUnsupported if the file system cannot do that.
func Free(f *os.File, offset, bytes int64) error {
	for {
		switch err := unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, offset, bytes); err {
		case nil:
			return nil
		case unix.EINTR:
		default:
			return &fs.PathError{Op: "free a part of", Path: f.Name(), Err: err}
		}
	}
}
