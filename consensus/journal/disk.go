package journal

import (
	"errors"
	"io"
)

// Disk is the file system in which a journal keeps its files. The default is SystemDisk. Package
// simdisk has a simulated Disk with configurable faults. All names are paths, except those that
// List returns. A Disk may also implement Linker.
type Disk interface {
	// Lock creates the directory durably if it is missing, and locks it for this journal. The lock
	// lasts until unlock is called or the process ends. Lock returns an error if the directory is
	// already locked.
	Lock(dir string) (unlock func() error, err error)
	// List returns the base names of the files in the directory, sorted.
	List(dir string) ([]string, error)
	// Create creates a file of the given size, filled with zeros, and opens it. It replaces an
	// existing file. It reserves the space, so that a write within that size cannot fail because
	// the disk is full.
	Create(name string, size int64) (File, error)
	// Open opens an existing file for reading and writing.
	Open(name string) (File, error)
	// Rename renames a file. The change survives a power cut only after SyncDir.
	Rename(from, to string) error
	// Remove removes a file. The change survives a power cut only after SyncDir.
	Remove(name string) error
	// SyncDir makes the directory's list of files survive a power cut.
	SyncDir(dir string) error
	// Memory returns shared memory that belongs to the directory. Where the system supports it, the
	// memory keeps its content and size when the process ends. It never survives a power cut. If
	// size is 0, Memory returns only existing memory, and the result's Bytes is empty if there is
	// none.
	Memory(dir string, size int) (Memory, error)
}

// Linker is implemented by a Disk that supports hard links. On other disks, SetAside copies files.
type Linker interface {
	// Link creates a hard link. The link survives a power cut only after SyncDir.
	Link(from, to string) error
}

// Link calls the disk's Link method, or returns errors.ErrUnsupported if it has none. A Disk that
// wraps another Disk can use it to implement Linker.
func Link(disk Disk, from, to string) error {
	if l, ok := disk.(Linker); ok {
		return l.Link(from, to)
	}
	return errors.ErrUnsupported
}

// File is an open file of a Disk. Reads and writes may run concurrently.
type File interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
	Size() (int64, error)
	// Truncate changes the size of the file.
	Truncate(size int64) error
	// Sync returns when all written data would survive a power cut. After an error, the state of
	// the data since the last successful Sync is unknown, even if a later Sync succeeds.
	Sync() error
	// DropCache drops the file from the page cache as far as the system allows, so that later reads
	// come from the disk itself.
	DropCache()
}

// Memory is the shared memory of a journal's directory. Disk.Memory returns it.
type Memory struct {
	Bytes []byte
	// Volatile is the reason why the memory does not survive the process, or "" if it does.
	Volatile string
	// Close unmaps the memory. If remove is true, it also deletes the content.
	Close func(remove bool) error
}
