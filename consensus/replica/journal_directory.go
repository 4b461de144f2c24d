package replica

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"syscall"

	"exchange/consensus/journal"
)

// The journal's directory may be deleted, renamed or replaced while the replica runs, even on all
// hosts at once. The state in memory may then be the only copy of acknowledged entries. So the
// replica takes the directory that is now at the path, or creates one, and saves its state there.
//
// It then stops. The journal's buffer in shared memory, the application's own files, and perhaps
// all files of Config.Dir belonged to the lost directory, and only a start sets them up.

var errDirectoryLost = errors.New("the journal's directory is gone, or was replaced")

// lockedDisk is the disk of a journal whose directory this replica has locked. A second Lock of
// that directory does nothing.
type lockedDisk struct {
	journal.Disk
	r   *Replica
	dir string

	mu     sync.Mutex // guards the following fields
	unlock func() error
	locked fs.FileInfo // the directory; nil if the disk is a simulated one
	target string      // the directory's path without symbolic links
	// losses is how often the directory was lost, and reported is how many of these losses the
	// method check has returned.
	losses, reported int
}

var _ journal.Linker = (*lockedDisk)(nil)

// lock locks the directory, and creates it if it is missing. The caller holds d.mu, unless no other
// goroutine knows d yet.
func (d *lockedDisk) lock() error {
	unlock, err := d.Disk.Lock(d.dir)
	if err != nil {
		return err
	}
	if d.unlock != nil {
		_ = d.unlock() // the lock of a lost directory protects nothing
	}
	d.unlock = unlock
	d.locked, _ = os.Stat(d.dir)
	d.target, _ = filepath.EvalSymlinks(d.dir)
	return nil
}

// release unlocks the directory.
func (d *lockedDisk) release() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.unlock()
}

func (d *lockedDisk) Lock(dir string) (func() error, error) {
	if dir == d.dir {
		return func() error { return nil }, nil
	}
	return d.Disk.Lock(dir)
}

func (d *lockedDisk) Link(from, to string) error { return journal.Link(d.Disk, from, to) }

// Create first takes back a lost directory. Otherwise the next segment or promise would stop the
// replica before it has saved its state.
func (d *lockedDisk) Create(name string, size int64) (journal.File, error) {
	if err := d.reclaim(); err != nil {
		return nil, err
	}
	return d.Disk.Create(name, size)
}

// check returns errDirectoryLost, once for each loss of the directory.
func (d *lockedDisk) check() error {
	err := d.reclaim()
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.reported < d.losses {
		d.reported = d.losses
		return errDirectoryLost
	}
	return err
}

// wasLost reports whether the directory has ever been lost.
func (d *lockedDisk) wasLost() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.losses > 0
}

// reclaim makes sure that the path leads to a directory that this replica has locked. It stops the
// replica if that is not possible.
func (d *lockedDisk) reclaim() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.locked == nil {
		return nil
	}
	if now, err := os.Stat(d.dir); err == nil && os.SameFile(now, d.locked) {
		return nil
	}
	if !d.r.stopping.Load() {
		d.restoreTarget()
	}
	err := d.mayReclaim()
	if err == nil {
		err = d.lock()
	}
	if err != nil {
		err = fmt.Errorf("replica %d stops: %w, and its state cannot be saved in %s: %v; "+
			"put the directory back, or start the replica with an empty one", d.r.cfg.ID, errDirectoryLost, d.dir, err)
		d.r.Fail(err)
		return err
	}
	d.losses++
	return nil
}

// restoreTarget creates the lost directory again if a symbolic link now leads nowhere, because no
// directory can be created through such a link. If it cannot, the next steps of reclaim fail.
func (d *lockedDisk) restoreTarget() {
	name, _, _ := nearest(d.dir, os.Lstat)
	if _, err := os.Stat(name); !errors.Is(err, fs.ErrNotExist) || d.onSameDisk(d.target) != nil {
		return
	}
	if unlock, err := d.Disk.Lock(d.target); err == nil { // Lock creates the directory
		_ = unlock()
	}
}

// nearest returns the path or its nearest parent that exists, with the result of stat for it.
func nearest(path string, stat func(string) (fs.FileInfo, error)) (string, fs.FileInfo, error) {
	for {
		about, err := stat(path)
		if !errors.Is(err, fs.ErrNotExist) || path == filepath.Dir(path) {
			return path, about, err
		}
		path = filepath.Dir(path)
	}
}

// onSameDisk returns an error unless a directory at the path would be on the locked one's disk.
func (d *lockedDisk) onSameDisk(path string) error {
	_, now, err := nearest(path, os.Stat)
	if err == nil && now.Sys().(*syscall.Stat_t).Dev != d.locked.Sys().(*syscall.Stat_t).Dev {
		return errors.New("that path now leads to another file system")
	}
	return err
}

// mayReclaim returns an error if the path now leads to another disk, as after an unmount, or to a
// journal that this replica must not overwrite.
func (d *lockedDisk) mayReclaim() error {
	if d.r.stopping.Load() {
		return ErrStopping // it is too late to save the state
	}
	if err := d.onSameDisk(d.dir); err != nil {
		return err
	}
	f, _ := readEpochFile(d.Disk, d.dir) // a damaged file names no owner
	if cfg := &d.r.cfg; f.Cluster != "" && (f.Cluster != cfg.Cluster || f.ID != cfg.ID) {
		return fmt.Errorf("it now belongs to replica %d of cluster %q", f.ID, f.Cluster)
	}
	return d.r.CheckCluster(idOf(f.Record.Begun.Founded))
}

// stopInNewDirectory stops a replica that has saved its state after the loss of its directory. It
// first waits until the epoch file says that the journal is complete. Otherwise the cluster might
// need an operator to continue from this journal.
func (s *storage) stopInNewDirectory() {
	for s.record().Broken && s.rest(tickEvery) {
	}
	s.r.Fail(fmt.Errorf("replica %d stops: %w. It has saved its state from memory in %s. "+
		"Find out what removed the directory, and start the replica again", s.r.cfg.ID, errDirectoryLost, s.dir))
}
