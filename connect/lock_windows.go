package connect

import (
	"errors"
	"os"

	"golang.org/x/sys/windows"
)

// busyErrors are those of isBusy. A temporary file that could not be removed still exists.
var busyErrors = []error{windows.ERROR_ACCESS_DENIED, windows.ERROR_FILE_EXISTS, windows.ERROR_DELETE_PENDING,
	windows.ERROR_USER_MAPPED_FILE, windows.ERROR_SHARING_VIOLATION}

// lockFile takes a lock that ends when the file is closed, or the process ends.
func lockFile(f *os.File) error {
	const flags = windows.LOCKFILE_EXCLUSIVE_LOCK | windows.LOCKFILE_FAIL_IMMEDIATELY
	err := windows.LockFileEx(windows.Handle(f.Fd()), flags, 0, 1, 0, new(windows.Overlapped))
	if errors.Is(err, windows.ERROR_LOCK_VIOLATION) {
		return errFileInUse
	}
	return err
}
