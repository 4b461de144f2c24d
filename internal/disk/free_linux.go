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

// DataBytes returns the length of a file without its holes, or 0 if the file cannot be read. The
// block count of stat would not do: XFS includes the space that it reserves behind a growing file.
func DataBytes(path string) (bytes int64) {
	f, err := os.Open(path)
	if err != nil {
		return 0
	}
	defer f.Close()
	for end := int64(0); ; {
		begin, err := f.Seek(end, unix.SEEK_DATA)
		if err == nil {
			end, err = f.Seek(begin, unix.SEEK_HOLE)
		}
		if err != nil {
			return bytes
		}
		bytes += end - begin
	}
}
