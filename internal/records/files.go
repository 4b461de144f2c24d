package records

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"

	"exchange/internal/disk"

	"golang.org/x/sys/unix"
)

// lock makes a directory of records the caller's own, among all processes. It waits for that.
// Readers take no lock.
func lock(dir string) (unlock func(), err error) {
	if err := disk.MakeDir(dir); err != nil {
		return nil, err
	}
	d, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	for err = unix.EINTR; errors.Is(err, unix.EINTR); {
		err = unix.Flock(int(d.Fd()), unix.LOCK_EX)
	}
	if err != nil {
		d.Close()
		return nil, fmt.Errorf("lock %s: %w", dir, err)
	}
	return func() {
		_ = unix.Flock(int(d.Fd()), unix.LOCK_UN) // a child process may share the file until its exec
		d.Close()
	}, nil
}

// withLock calls a function while it holds the lock of a journal's records.
func withLock(journalDir string, do func() error) error {
	unlock, err := lock(filepath.Join(journalDir, Dir))
	if err != nil {
		return err
	}
	defer unlock()
	return do()
}

// giveToOwnerOf gives files to the owner of another one. An administrator may move the days of
// another user, whose replica must still read them. For anybody else, it changes nothing.
func giveToOwnerOf(owned string, names ...string) {
	info, err := os.Stat(owned)
	if err != nil || isOwn(owned) {
		return
	}
	owner := info.Sys().(*syscall.Stat_t)
	for _, name := range names {
		_ = os.Lchown(name, int(owner.Uid), int(owner.Gid))
	}
}

// writeList replaces one of the small files beside the days' folders.
func writeList(dir, name string, list any) error {
	err := writeChecked(filepath.Join(dir, name), list)
	giveToOwnerOf(dir, filepath.Join(dir, name))
	return err
}

// rename gives a file or a folder another name, so that it outlasts a power cut.
func rename(from, to string) error {
	if err := errors.Join(disk.MakeDir(filepath.Dir(to)), os.Rename(from, to)); err != nil {
		return err
	}
	return errors.Join(disk.SyncDir(filepath.Dir(to)), disk.SyncDir(filepath.Dir(from)))
}

// removePart first gives the part a name that readers pass over, so nobody sees half of it.
func removePart(p *part) error {
	if err := errors.Join(os.RemoveAll(p.dir+oldSuffix), rename(p.dir, p.dir+oldSuffix)); err != nil {
		return err
	}
	err := os.RemoveAll(p.dir + oldSuffix)
	_ = syscall.Rmdir(p.day()) // it fails if the day has other parts
	return err
}

// Remove removes the records from a journal's directory.
func Remove(journalDir string) error { return os.RemoveAll(filepath.Join(journalDir, Dir)) }

// bytesPerSync bounds the bytes that wait for the disk: the journal's syncs would wait behind them.
const bytesPerSync = 1 << 20

// syncedFile syncs while it is written, and leaves nothing in the system's cache.
type syncedFile struct {
	file             *os.File
	written, waiting int64
}

func (f *syncedFile) Write(b []byte) (int, error) {
	n, err := f.file.Write(b)
	f.written += int64(n)
	f.waiting += int64(n)
	if err == nil && f.waiting >= bytesPerSync {
		err = f.sync()
	}
	return n, err
}

func (f *syncedFile) sync() error {
	err := disk.Sync(f.file)
	disk.DropCache(f.file)
	f.waiting = 0
	return err
}

// create writes a new file and syncs it, but not its directory. After an error there is no file.
func create(name string, write func(io.Writer) error) (size int64, err error) {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600) // an old name may be a link
	if err != nil {
		return 0, err
	}
	synced := &syncedFile{file: file}
	buffered := bufio.NewWriterSize(synced, 256<<10)
	if err = write(struct{ io.Writer }{buffered}); err == nil {
		err = errors.Join(buffered.Flush(), synced.sync())
	}
	if err = errors.Join(err, file.Close()); err != nil {
		_ = os.Remove(name)
	}
	return synced.written, err
}

// meter tells the progress of work on files, and ends it with its context.
type meter struct {
	ctx         context.Context
	progress    func(done, total int64) // may be nil
	done, total int64
}

func (m *meter) add(n int) error {
	m.done += int64(n)
	if m.progress != nil {
		m.progress(min(m.done, m.total), m.total)
	}
	return m.ctx.Err()
}

func (m *meter) Write(b []byte) (int, error) { return len(b), m.add(len(b)) }

// dataFiles are the names of a part's files, without its note.
func (p *part) dataFiles() (names []string) {
	if p.Base.Index > 0 {
		names = append(names, marketName)
	}
	for _, f := range p.files {
		names = append(names, f.name)
	}
	return names
}

// copyFile copies a file. With link it only gives it a second name, where the disk allows that.
func copyFile(from, to string, link bool, m *meter) error {
	source, size, err := openFile(from)
	if err != nil {
		return err
	}
	defer source.Close()
	if link && os.Link(from, to) == nil {
		return m.add(int(size))
	}
	_, err = create(to, func(w io.Writer) error {
		_, err := io.Copy(w, io.TeeReader(source, m))
		return err
	})
	return err
}

// copyTo makes a copy of the part in a new folder.
func (p *part) copyTo(dir string, link bool, m *meter) (*part, error) {
	if err := disk.MakeDir(dir); err != nil {
		return nil, err
	}
	for _, name := range p.dataFiles() {
		if err := copyFile(filepath.Join(p.dir, name), filepath.Join(dir, name), link, m); err != nil {
			return nil, err
		}
	}
	copied := *p
	copied.dir = dir
	return &copied, copied.writeNote()
}
