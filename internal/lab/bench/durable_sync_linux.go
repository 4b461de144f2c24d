package bench

import (
	"os"

	"golang.org/x/sys/unix"
)

// syncData is the journal's sync. Unlike disk.Sync it keeps its processor of the Go scheduler: no
// other goroutine needs that, and giving it back would wake other threads for every request.
func syncData(f *os.File) error { return os.NewSyscallError("fdatasync", unix.Fdatasync(int(f.Fd()))) }
