package disk

import (
	"io/fs"
	"math"
	"os"
	"runtime"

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

// longWrite is the size from which a write counts as a wait (see package blocking).
const longWrite = 32 << 10

// WriteAt is f.WriteAt, for a file that no other goroutine closes meanwhile.
func WriteAt(f *os.File, b []byte, at int64) (int, error) {
	if len(b) < longWrite {
		return f.WriteAt(b, at)
	}
	n, err := blocking.Pwrite(int(f.Fd()), b, at)
	runtime.KeepAlive(f)
	if err != nil && err != unix.EINTR {
		return 0, &fs.PathError{Op: "write", Path: f.Name(), Err: err}
	}
	n = max(n, 0)
	rest, err := f.WriteAt(b[n:], at+int64(n)) // usually empty
	return n + rest, err
}

// DropCache frees the system's copy of what is on disk of a file, and begins to write the rest.
// The next writes then use that memory: fresh memory costs more than a write, above all in a
// virtual machine.
func DropCache(f *os.File) { DropCacheBefore(f, math.MaxInt64) }

// DropCacheBefore is DropCache for the whole pages before an offset.
func DropCacheBefore(f *os.File, end int64) {
	if end > 0 { // to the system, 0 means the whole file
		_ = unix.Fadvise(int(f.Fd()), 0, end, unix.FADV_DONTNEED)
	}
}
