//go:build unix && !aix

package connect

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// busyErrors are those of isBusy. They occur on a share of a Windows server.
var busyErrors = []error{unix.EBUSY}

// lockFile takes a lock that ends when the file is closed, or the process ends.
func lockFile(f *os.File) error {
	err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	if errors.Is(err, unix.EWOULDBLOCK) {
		return errFileInUse
	}
	return err
}
