package archive

import (
	"os"

	"golang.org/x/sys/unix"
)

// dropCache frees the system's copy of what is on disk of a file, and begins to write the rest.
func dropCache(f *os.File) { _ = unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED) }
