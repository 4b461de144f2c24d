package oldids

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"exchange/internal/disk"
)

// folder has the files, by their marks. A file is there as a whole or not at all.
type folder interface {
	open(mark uint64) (content, error)
	// create calls write, and then check, with a file that takes the place of the one there is.
	create(mark uint64, write func(io.Writer) error, check func(content) error) error
	list() []uint64
	remove(mark uint64) error
}

// content is an open file.
type content interface {
	io.ReaderAt
	io.Closer
	Size() int64
}

// directory is a folder on disk. It is made with its first file.
type directory string

const (
	suffix = ".ids1"
	// unfinished is behind that while a file is written.
	unfinished = ".new"
	// syncBytes bounds what waits for the disk: the journal's syncs would wait for all of it.
	syncBytes = 2 << 20
)

// Name is that of the file with a mark.
func Name(mark uint64) string { return fmt.Sprintf("%016x%s", mark, suffix) }

// MarkOf is the opposite; false: it is the name of no such file.
func MarkOf(name string) (uint64, bool) {
	digits, is := strings.CutSuffix(name, suffix)
	mark, err := strconv.ParseUint(digits, 16, 64)
	return mark, is && err == nil && name == Name(mark)
}

func (d directory) path(mark uint64) string { return filepath.Join(string(d), Name(mark)) }

type openFile struct {
	*os.File
	size int64
}

func (f openFile) Size() int64 { return f.size }

func (d directory) open(mark uint64) (content, error) {
	f, err := os.OpenFile(d.path(mark), os.O_RDONLY|syscall.O_NOFOLLOW, 0)
	if err != nil {
		return nil, err
	}
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		f.Close()
		return nil, err
	}
	return openFile{f, size}, nil
}

func (d directory) create(mark uint64, write func(io.Writer) error, check func(content) error) (err error) {
	if err := os.Mkdir(string(d), 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	f, err := os.OpenFile(d.path(mark)+unfinished, os.O_RDWR|os.O_CREATE|os.O_TRUNC|syscall.O_NOFOLLOW, 0o600)
	if err != nil {
		return err
	}
	defer func() {
		if err = errors.Join(err, f.Close()); err != nil {
			_ = os.Remove(f.Name())
		}
	}()
	w := &syncedWriter{file: f}
	if err := write(w); err != nil {
		return err
	}
	if err := errors.Join(disk.Sync(f), check(openFile{f, w.written})); err != nil {
		return err
	}
	if err := os.Rename(f.Name(), d.path(mark)); err != nil {
		return err
	}
	return errors.Join(disk.SyncDir(string(d)), disk.SyncDir(filepath.Dir(string(d))))
}

// syncedWriter syncs a file as it grows.
type syncedWriter struct {
	file            *os.File
	written, synced int64
}

func (w *syncedWriter) Write(b []byte) (int, error) {
	n, err := w.file.Write(b)
	w.written += int64(n)
	if err == nil && w.written-w.synced >= syncBytes {
		w.synced, err = w.written, disk.Sync(w.file)
		disk.DropCache(w.file)
	}
	return n, err
}

// list has unfinished files too.
func (d directory) list() (marks []uint64) {
	found, _ := os.ReadDir(string(d)) // there is none before the first file
	for _, file := range found {
		if mark, is := MarkOf(strings.TrimSuffix(file.Name(), unfinished)); is {
			marks = append(marks, mark)
		}
	}
	return marks
}

func (d directory) remove(mark uint64) error {
	for _, name := range []string{d.path(mark), d.path(mark) + unfinished} {
		if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// Marks lists the files of a directory, also those that are being written.
func Marks(dir string) []uint64 { return directory(dir).list() }

// Copy copies a file of a directory, which may be in use, to another one. It does not look at the
// content: see Check.
func Copy(ctx context.Context, from, to string, mark uint64) error {
	file, err := directory(from).open(mark)
	if err != nil {
		return err
	}
	defer file.Close()
	return directory(to).create(mark, func(w io.Writer) error {
		return copyAll(w, io.NewSectionReader(file, 0, file.Size()), ctx.Err)
	}, func(content) error { return nil })
}

// Check reads all of a file, and compares its checksums.
func Check(ctx context.Context, dir string, mark uint64) error {
	file, err := directory(dir).open(mark)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = checkFile(file, mark, ctx.Err)
	return err
}

// Remove removes the files of a directory that is not in use, and that if nothing else is in it.
func Remove(dir string) (err error) {
	for _, mark := range directory(dir).list() {
		err = errors.Join(err, directory(dir).remove(mark))
	}
	_ = syscall.Rmdir(dir)
	return err
}

// memory is the folder of a replica without a journal.
type memory struct{ files sync.Map }

type memoryFile struct{ *bytes.Reader }

func (memoryFile) Close() error { return nil }

func (m *memory) open(mark uint64) (content, error) {
	if b, is := m.files.Load(mark); is {
		return memoryFile{bytes.NewReader(b.([]byte))}, nil
	}
	return nil, fs.ErrNotExist
}

func (m *memory) create(mark uint64, write func(io.Writer) error, check func(content) error) error {
	var b bytes.Buffer
	if err := write(&b); err != nil {
		return err
	}
	if err := check(memoryFile{bytes.NewReader(b.Bytes())}); err != nil {
		return err
	}
	m.files.Store(mark, b.Bytes())
	return nil
}

func (m *memory) list() (marks []uint64) {
	for mark := range m.files.Range {
		marks = append(marks, mark.(uint64))
	}
	return marks
}

func (m *memory) remove(mark uint64) error {
	m.files.Delete(mark)
	return nil
}
