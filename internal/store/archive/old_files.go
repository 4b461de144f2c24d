package archive

import (
	"cmp"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"exchange/internal/disk"
)

// In format 1, a stream has two files of its own. NAME.blocks1 has the blocks in any order.
// NAME.index1 has the index entry of block k at the offset k*entryBytes, or zeros if the block is
// missing. Both may have holes if the stream has a note. Stored data may still have this format.
// A replica adds no blocks to such files, and reads them until it has moved them (compact.go).
const (
	blocksSuffix = ".blocks1"
	indexSuffix  = ".index1"
)

// freeRange is a variable so that a test can play a file system without holes.
var freeRange = disk.Free

// The type oldFiles is the common path of a stream's files in format 1, without a suffix.
type oldFiles string

// oldStreams lists the streams that have files in format 1, or a note.
func oldStreams(dir string) (names []string) {
	for _, file := range listFiles(dir) {
		if !isLogFile(file) {
			names = append(names, strings.TrimSuffix(file, filepath.Ext(file)))
		}
	}
	return slices.Compact(names)
}

func (f oldFiles) use(suffix string, flags int, do func(*os.File) error) error {
	return useFile(string(f)+suffix, flags, do)
}

func (f oldFiles) size(suffix string) int64 { return fileSize(string(f) + suffix) }

func (f oldFiles) exist() bool { return f.size(indexSuffix) >= 0 || f.size(blocksSuffix) >= 0 }

// entries reads index entries into dst, beginning with the given block.
func (f oldFiles) entries(from uint64, dst []entry) error {
	return unlessMissing(f.use(indexSuffix, os.O_RDONLY, func(file *os.File) error {
		b := make([]byte, len(dst)*entryBytes)
		_, err := file.ReadAt(b, int64(from*entryBytes))
		for i := range dst {
			dst[i] = storedEntry(b[i*entryBytes:])
		}
		if err == io.EOF {
			return nil
		}
		return err
	}))
}

// bytes returns the size of the stream's files, without the holes that removed blocks have left.
func (f oldFiles) bytes() int64 {
	if f.hasNote() {
		return disk.DataBytes(string(f)+indexSuffix) + disk.DataBytes(string(f)+blocksSuffix)
	}
	return max(f.size(indexSuffix), 0) + max(f.size(blocksSuffix), 0)
}

// blocks returns the number of entries in the index, including the blank ones.
func (f oldFiles) blocks() uint64 { return uint64(max(f.size(indexSuffix), 0)) / entryBytes }

func (f oldFiles) hasNote() bool { return f.size(removedSuffix) >= 0 }

// sync covers what an earlier process has written. It also syncs the directory if the files may be
// new.
func (f oldFiles) sync(mayBeNew bool) (err error) {
	if mayBeNew && f.exist() {
		err = disk.SyncDir(filepath.Dir(string(f)))
	}
	syncAndFree := func(file *os.File) error {
		defer disk.DropCache(file)
		return disk.Sync(file)
	}
	return unlessMissing(err, f.use(blocksSuffix, os.O_WRONLY, syncAndFree), f.use(indexSuffix, os.O_WRONLY, disk.Sync))
}

// removeBefore frees the disk space of all blocks before the given one. The files keep their
// length, so the other blocks keep their offsets.
func (f oldFiles) removeBefore(block uint64) error {
	kept := make([]entry, max(block, f.blocks())-block)
	err := f.entries(block, kept)
	if err != nil || f.size(indexSuffix) < 0 {
		return err
	}
	// The index changes first, so that it lists no removed block after a power cut.
	err = f.use(indexSuffix, os.O_WRONLY, func(index *os.File) error {
		return errors.Join(freeRange(index, 0, int64(block*entryBytes)), disk.Sync(index))
	})
	if err != nil {
		return err
	}
	slices.SortFunc(kept, func(a, b entry) int { return cmp.Compare(a.offset, b.offset) })
	return f.use(blocksSuffix, os.O_WRONLY, func(file *os.File) error {
		end := uint64(0)
		for _, e := range append(kept, entry{offset: uint64(f.size(blocksSuffix))}) {
			// Fetched blocks have an index entry between them, which is not worth a system call.
			if e.offset > end+entryBytes {
				if err := freeRange(file, int64(end), int64(e.offset-end)); err != nil {
					return err
				}
			}
			end = max(end, e.offset+uint64(e.length))
		}
		return nil
	})
}
