// Package outfile writes the files that a command's flags name. A command replaces a file only if
// it was asked to, because the file may be the only copy.
package outfile

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"exchange/internal/disk"

	"github.com/spf13/pflag"
	"golang.org/x/sys/unix"
)

// ForceFlag adds --force to a command that writes files.
func ForceFlag(f *pflag.FlagSet, force *bool) {
	f.BoolVar(force, "force", false, "replace files that exist")
}

// Check tells whether a command may write the file that the flag names: if there is none, if it
// is empty, or if it is a pipe or a device.
func Check(flag, path string, force bool) error {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		if _, err := os.Stat(filepath.Dir(path)); err != nil {
			return fmt.Errorf("%s %s: %w; make the directory first", flag, path, Reason(err))
		}
		return writable(flag, path, filepath.Dir(path))
	case err != nil:
		return fmt.Errorf("%s: %w", flag, err)
	case info.IsDir():
		return fmt.Errorf("%s %s: it is a directory; name a file in it", flag, path)
	case info.Mode().IsRegular() && info.Size() > 0 && !force:
		return fmt.Errorf("%s %s: the file exists; choose another name, or add --force to replace it", flag, path)
	}
	return writable(flag, path, path)
}

// writable asks the system whether this process may write there, before a long command finds out
// at its end.
func writable(flag, path, there string) error {
	if err := unix.Access(there, unix.W_OK); err != nil {
		return fmt.Errorf("%s %s: %w; choose another place", flag, path, err)
	}
	return nil
}

// Reason is the error without the path that the message names already.
func Reason(err error) error {
	var path *fs.PathError
	if errors.As(err, &path) {
		return path.Err
	}
	return err
}

// CheckAll is Check for several flags, which have to name different files. Those with an
// empty name are not used.
func CheckAll(force bool, flagsAndPaths ...string) error {
	seen := map[string]string{}
	for i := 0; i < len(flagsAndPaths); i += 2 {
		flag, path := flagsAndPaths[i], flagsAndPaths[i+1]
		if path == "" {
			continue
		}
		if other, taken := seen[filepath.Clean(path)]; taken {
			return fmt.Errorf("%s and %s: both name %s; give each its own file", other, flag, path)
		}
		seen[filepath.Clean(path)] = flag
		if err := Check(flag, path, force); err != nil {
			return err
		}
	}
	return nil
}

// Write writes a file that is there as a whole or not at all: a full disk or an interrupt
// leaves what was there before. A file that has the same contents already is left alone, without
// force too.
func Write(flag, path string, force bool, write func(io.Writer) error) error {
	// a pipe or a device has no whole
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() && !info.IsDir() {
		f, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err != nil {
			return fmt.Errorf("%s: %w", flag, err)
		}
		return errors.Join(write(f), f.Close())
	}
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real // the link stays one
	}
	f, err := createBeside(path)
	if err != nil {
		return fmt.Errorf("%s %s: %w", flag, path, Reason(err))
	}
	defer os.Remove(f.Name())
	// Without the sync, a power cut could leave an empty file under the new name.
	if err := errors.Join(write(f), disk.Sync(f), f.Close()); err != nil {
		if at := (*fs.PathError)(nil); errors.As(err, &at) && at.Path == f.Name() {
			err = at.Err
		}
		return fmt.Errorf("%s %s: %w", flag, path, err)
	}
	if refused := Check(flag, path, force); refused != nil {
		if same, err := sameContents(path, f.Name()); err != nil || !same {
			return refused
		}
		// Whoever wrote the equal file may not have synced it.
		return errors.Join(disk.SyncFile(path), disk.SyncDir(filepath.Dir(path)))
	}
	if old, err := os.Stat(path); err == nil {
		if err := os.Chmod(f.Name(), old.Mode().Perm()); err != nil {
			return err
		}
	}
	if err := os.Rename(f.Name(), path); err != nil {
		return err
	}
	return disk.SyncDir(filepath.Dir(path))
}

// createBeside creates the hidden file that will get the name path. The umask decides who may read
// a new file. A file that replaces another is private until it gets the other's mode.
func createBeside(path string) (*os.File, error) {
	mode := fs.FileMode(0o644)
	if _, err := os.Stat(path); err == nil {
		mode = 0o600
	}
	hidden := filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+"."+rand.Text()[:10])
	return os.OpenFile(hidden, os.O_RDWR|os.O_CREATE|os.O_EXCL, mode)
}

func sameContents(a, b string) (bool, error) {
	var files [2]*os.File
	for i, path := range []string{a, b} {
		f, err := os.Open(path)
		if err != nil {
			return false, err
		}
		defer f.Close()
		files[i] = f
	}
	var parts [2][32 << 10]byte
	for {
		n, err := io.ReadFull(files[0], parts[0][:])
		m, _ := io.ReadFull(files[1], parts[1][:])
		if !bytes.Equal(parts[0][:n], parts[1][:m]) {
			return false, nil
		}
		if err != nil {
			return n == m, nil
		}
	}
}
