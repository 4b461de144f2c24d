package journal

import (
	"math/rand/v2"
	"sync"

	"exchange/internal/disk"
)

// zeros is written to new files, and is also used to recognize unused space. The slice is short,
// because the kernel caches a file in units as large as the writes that created it, and each sync
// processes a whole unit.
var zeros = make([]byte, 32<<10)

// zerosAhead is the mean number of bytes that a reservedFile fills at once.
const zerosAhead = 128 << 10

// reservedFile is a new file whose space is reserved, and reads as zeros. The first sync of such
// space is slow, because the file system must mark it as written. So a write that enters new space
// also fills some space ahead with zeros, in the same sync, and the next syncs are fast. To fill a
// whole segment at once would keep the disk from the records.
type reservedFile struct {
	osFile
	size int64

	mu     sync.Mutex
	filled int64 // nothing has been written from this offset on
	recent int   // the length of the last long write, halved for each write since
	cached int64 // the page cache was last dropped up to this offset
}

// cachedBytes is how many bytes a reservedFile writes before it drops them from the page cache. The
// next writes then reuse that memory, and a verification reads the disk itself.
const cachedBytes = 2 << 20

func (f *reservedFile) WriteAt(b []byte, at int64) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if at-f.cached >= cachedBytes {
		disk.DropCacheBefore(f.File, at) // the pages from there on stay, or the write would read them
		f.cached = at
	}
	n, err := f.osFile.WriteAt(b, at)
	end := at + int64(len(b))
	f.recent = max(len(b), f.recent/2)
	if end <= f.filled {
		return n, err
	}
	f.filled = end
	// Among long writes, the zeros would help few syncs, and double the bytes for a busy disk.
	if err != nil || f.recent >= zerosAhead/4 {
		return n, err
	}
	// All replicas write the same records. With a random length, their slow syncs seldom coincide.
	ahead := (end + zerosAhead/2 + rand.Int64N(zerosAhead)) &^ (segmentPage - 1)
	f.filled = max(end, min(ahead, f.size))
	return n, f.writeZeros(end, f.filled)
}

// writeZeros fills the space between two offsets with zeros.
func (f osFile) writeZeros(from, to int64) error {
	for from < to {
		piece := zeros[from%int64(len(zeros)):]
		n, err := f.WriteAt(piece[:min(int64(len(piece)), to-from)], from)
		if err != nil {
			return err
		}
		from += int64(n)
	}
	return nil
}

// zerosPerSync limits the unsynced zeros of fillWithZeros. The journal's writer would wait for all
// of them when it begins to use the file. The limit also keeps each of these syncs short, because
// they compete with the writer for the disk.
const zerosPerSync = 1 << 20

// fillWithZeros takes the space of a new file on a file system that cannot reserve it.
func (f osFile) fillWithZeros(size int64) error {
	for at := int64(0); at < size; at += zerosPerSync {
		if at > 0 {
			if err := f.Sync(); err != nil {
				return err
			}
		}
		if err := f.writeZeros(at, min(at+zerosPerSync, size)); err != nil {
			return err
		}
	}
	return nil
}
