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

// lock takes the exclusive lock of a directory of records, and waits if another goroutine or
// process holds it. Only writers need this lock.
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
		// Closing the file would not release the lock while a forked child still shares the
		// descriptor.
		_ = unix.Flock(int(d.Fd()), unix.LOCK_UN)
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

// writeList atomically replaces the file with the tombstones or the scope in a directory of
// records.
func writeList(dir, name string, list any) error {
	return writeChecked(filepath.Join(dir, name), list)
}

// rename moves a file or a folder, and syncs both directories so that the move survives a power
// cut.
func rename(from, to string) error {
	if err := errors.Join(disk.MakeDir(filepath.Dir(to)), os.Rename(from, to)); err != nil {
		return err
	}
	return errors.Join(disk.SyncDir(filepath.Dir(to)), disk.SyncDir(filepath.Dir(from)))
}

// removePart deletes a part's folder. It first gives the folder a name that readers skip, so that
// no reader finds a half-deleted part.
func removePart(p *part) error {
	if err := errors.Join(os.RemoveAll(p.dir+oldSuffix), rename(p.dir, p.dir+oldSuffix)); err != nil {
		return err
	}
	err := os.RemoveAll(p.dir + oldSuffix)
	// Rmdir removes the day's folder only if the day has no other parts.
	_ = syscall.Rmdir(p.day())
	return err
}

// Remove removes the records from a journal's directory.
func Remove(journalDir string) error { return os.RemoveAll(filepath.Join(journalDir, Dir)) }

// bytesPerSync is how many bytes are written to a file between two syncs. A larger backlog would
// delay the journal's syncs on the same disk.
const bytesPerSync = 1 << 20

// A syncedFile is a writer that syncs its file at intervals, and drops the synced data from the
// page cache.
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

// create writes a new file and syncs it, but does not sync its directory. If writing fails, create
// removes the file.
func create(name string, write func(io.Writer) error) (size int64, err error) {
	// O_EXCL protects an existing file, which may be a hard link to a segment of the journal.
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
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

// A meter counts the bytes of a long copy or check, and reports the progress. Its methods return an
// error once the context is cancelled, which stops the work.
type meter struct {
	ctx context.Context
	// progress is nil if the caller wants no progress reports.
	progress    func(done, total int64)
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

// dataFiles returns the names of the part's snapshot file and segment files.
func (p *part) dataFiles() (names []string) {
	if p.Base.Index > 0 {
		names = append(names, marketName)
	}
	for _, f := range p.files {
		names = append(names, f.name)
	}
	return names
}

// copyFile copies a file. If link is true, it makes a hard link instead where the file system
// allows that.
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
	return &copied, copied.writeManifest()
}
