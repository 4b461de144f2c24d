package connect

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"exchange/internal/disk"
	"exchange/internal/savedstate"
)

// A state file has a line with its version and the session's name, and then one state after the
// other, each with its length. The last whole state counts. So a save is one write, and a crash in
// the middle of it leaves the previous state.
const (
	stateFileHead = "exchange session state 1: %s\n"
	// The file begins again when it has stateFileBytes, and at least stateFileStates states.
	stateFileBytes  = 4 << 20
	stateFileStates = 16
	// mostLinks is how many symbolic links may lead to the file.
	mostLinks = 40
	// busyTries is how often whileBusy tries, with busyPause in between.
	busyTries = 500
)

// Tests replace these variables.
var (
	replaceFile, openFile = disk.Replace, os.OpenFile
	busyPause             = 20 * time.Millisecond
)

var errFileInUse = errors.New("another program uses it; end that program first")

type stateFile struct {
	path, head string
	// The field lock keeps a second program away. It is a file of its own, because the state file
	// is replaced now and then.
	lock *os.File
	// The field file is nil until the first save.
	file *os.File
	size int
	// The field last is the newest saved state, with its length. It is empty if there is none.
	last, spare []byte
}

// openStateFile locks a state file, and passes its state to restore, if it has one.
func openStateFile(path, session string, restore func([]byte) error) (*stateFile, error) {
	path, err := followLinks(path)
	if err != nil {
		return nil, err
	}
	lock, err := openWhenFree(path+".lock", os.O_CREATE|os.O_RDWR)
	if err != nil {
		return nil, err
	}
	f := &stateFile{path: path, head: fmt.Sprintf(stateFileHead, session), lock: lock}
	if err = lockFile(lock); err == nil {
		err = f.load(restore)
	}
	if err != nil {
		f.close()
		return nil, err
	}
	return f, nil
}

// followLinks returns the name of the file to which a path leads, even if that file does not exist
// yet. A save must replace that file and not a link, and all names of the file must share one lock.
func followLinks(path string) (string, error) {
	for range mostLinks {
		dir, name := filepath.Split(path)
		dir, err := filepath.EvalSymlinks(cmp.Or(dir, "."))
		if err != nil {
			return "", err
		}
		path = filepath.Join(dir, name)
		if about, err := os.Lstat(path); err != nil || about.Mode()&fs.ModeSymlink == 0 {
			return filepath.Abs(path) // The program may change its working directory.
		}
		path, err = os.Readlink(path)
		if err != nil {
			return "", err
		}
		if !filepath.IsAbs(path) {
			path = dir + string(filepath.Separator) + path // Join would drop a link before "..".
		}
	}
	return "", errors.New("its symbolic links form a loop")
}

func (f *stateFile) load(restore func([]byte) error) error {
	file, err := openWhenFree(f.path, os.O_RDONLY)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer file.Close()
	all, err := io.ReadAll(file)
	if err != nil {
		return err
	}
	states, ours := bytes.CutPrefix(all, []byte(f.head))
	if !ours {
		return fmt.Errorf("it does not begin with %q, so it is damaged, or another session's", f.head)
	}
	var newest []byte
	for r := (savedstate.Reader{Rest: states}); len(r.Rest) > 0; {
		state := r.Text()
		if _, whole := savedstate.Open(state, ""); whole {
			newest = state
		}
	}
	f.last = savedstate.AppendText(nil, newest)
	return restore(newest)
}

// save stores a state, unless it is the last one.
func (f *stateFile) save(state []byte) error {
	f.last, f.spare = savedstate.AppendText(f.spare[:0], state), f.last
	if bytes.Equal(f.last, f.spare) {
		return nil
	}
	if f.file == nil { // The last run may have left a part of a state, so the file must begin again.
		return whileBusy(f.replace)
	}
	if f.size > max(stateFileBytes, stateFileStates*len(state)) {
		err := f.replace()
		if !isBusy(err) {
			return err
		}
		// The old file is as good, only longer. So the session goes on, and tries again later.
		f.size /= 2
		if f.file, err = openWhenFree(f.path, os.O_WRONLY|os.O_APPEND); err != nil {
			return err
		}
	}
	n, err := f.file.Write(f.last)
	f.size += n
	return err
}

func (f *stateFile) replace() (err error) {
	f.file.Close()
	if err = replaceFile(f.path, append([]byte(f.head), f.last...)); err != nil {
		return err
	}
	f.size = len(f.last)
	f.file, err = openWhenFree(f.path, os.O_WRONLY|os.O_APPEND)
	return err
}

func openWhenFree(path string, flag int) (file *os.File, err error) {
	err = whileBusy(func() (err error) {
		file, err = openFile(path, flag, 0o600)
		return err
	})
	return file, err
}

// isBusy reports whether an error may mean that another program has the file open. On Windows,
// virus scanners, indexers and backups open files at any time, above all new ones. Meanwhile such a
// file cannot be renamed, replaced or removed, and sometimes not opened.
func isBusy(err error) bool {
	return slices.ContainsFunc(busyErrors, func(busy error) bool { return errors.Is(err, busy) })
}

// whileBusy repeats a call while another program has its file open. If it gives up, its error is
// no longer one for which isBusy is true.
func whileBusy(call func() error) (err error) {
	for range busyTries {
		if err = call(); !isBusy(err) {
			return err
		}
		time.Sleep(busyPause)
	}
	return fmt.Errorf("%v; check the file's permissions, and exclude its folder from virus scanners and backups "+
		"that keep it open", err)
}

func (f *stateFile) close() {
	f.file.Close()
	f.lock.Close()
}
