package cluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"exchange/internal/cli/outfile"

	"golang.org/x/sys/unix"
)

const lockName = "cluster.lock"

// ErrRunning: another cluster has the directory.
var ErrRunning = errors.New("another cluster is running in it; stop that one, or choose another with --dir")

// lock takes the directory for one cluster. The system lets go of it when the process ends, however
// it ends.
func lock(dir string) (*os.File, error) {
	path := filepath.Join(dir, lockName)
	for {
		f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR|unix.O_NOFOLLOW, 0o600)
		if err != nil {
			return nil, fmt.Errorf("directory %s: %w; choose another with --dir", dir, outfile.Reason(err))
		}
		if err := trusted(path); err != nil {
			f.Close()
			return nil, fmt.Errorf("directory %s: %w", dir, err)
		}
		if err := lockAlone(f); err != nil {
			f.Close()
			if errors.Is(err, unix.EWOULDBLOCK) {
				return nil, fmt.Errorf("directory %s: %w", dir, ErrRunning)
			}
			return nil, fmt.Errorf("directory %s: lock: %w", dir, err)
		}
		// A cluster that ends removes its lock: only who holds the file that is there now has the
		// directory.
		if held, err := f.Stat(); err == nil {
			if there, err := os.Stat(path); err == nil && os.SameFile(held, there) {
				return f, nil
			}
		}
		f.Close()
	}
}

// lockAlone takes the lock of a file. It tries several times, because a command that only looks
// whether a cluster runs holds the lock for a moment.
func lockAlone(f *os.File) (err error) {
	const tries, pause = 5, 3 * time.Millisecond
	for range tries {
		err = unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
		if !errors.Is(err, unix.EWOULDBLOCK) {
			break
		}
		time.Sleep(pause)
	}
	return err
}

// locked tells whether a process holds the lock of a file.
func locked(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	return unix.Flock(int(f.Fd()), unix.LOCK_SH|unix.LOCK_NB) != nil
}
