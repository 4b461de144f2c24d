package archive

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// A Gap describes messages of a stream that are missing or damaged in an archive.
type Gap struct {
	// File is the name of the affected file, relative to the archive's directory.
	File   string
	Offset int64
	Found  string
	// Unwritten is true if the index file exists, but lists no block up to the end of the gap. That
	// happens after a stream was removed for lack of space, and while a replica is still fetching
	// its older blocks.
	Unwritten bool
	// Removed is true if a marker file shows that the blocks were removed for lack of space.
	Removed bool
}

// Check verifies every block in a directory, and returns the first gap of each stream. A stream
// also has a gap if its blocks lack any message that its source has dropped from memory. Check
// calls progress with the number of bytes read.
func Check(ctx context.Context, dir string, sources []Source, progress func(done, total int64)) (gaps []Gap, err error) {
	all, damaged := sizes(dir), map[string]bool{}
	read := counting(ctx, all, progress)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		gap, err := files(filepath.Join(dir, name)).checkBlocks(read)
		if err != nil {
			return nil, err
		}
		if gap != nil {
			gaps, damaged[name] = append(gaps, *gap), true
		}
	}
	for _, source := range sources {
		if damaged[source.Name()] {
			continue
		}
		gap, err := files(filepath.Join(dir, source.Name())).checkLinks(source)
		if err != nil {
			return nil, err
		}
		if gap != nil {
			gaps = append(gaps, *gap)
		}
	}
	return gaps, nil
}

// checkBlocks verifies the checksums of a stream's index entries and blocks, and returns the first
// gap, or nil. It calls read with the size of each block, and stops if read fails.
func (f files) checkBlocks(read func(bytes int64) error) (gap *Gap, err error) {
	err = f.use(indexSuffix, os.O_RDONLY, func(file *os.File) error {
		index, data := bufio.NewReader(file), []byte(nil)
		for block := uint64(0); ; block++ {
			var raw [entryBytes]byte
			_, err := io.ReadFull(index, raw[:])
			if err == io.EOF {
				return nil
			} else if err != nil && err != io.ErrUnexpectedEOF {
				return err
			} else if err == nil && raw == [entryBytes]byte{} {
				continue
			}
			e := decodeEntry(raw[:])
			if e.length == 0 {
				gap = f.gap(indexSuffix, block*entryBytes, "the entry of %s is cut or damaged", messages(block, block+1))
				return nil
			}
			if data, err = f.read(data, block, e); errors.Is(err, errDamaged) {
				gap = f.gap(blocksSuffix, e.offset, "%s are missing or damaged", messages(block, block+1))
				return nil
			}
			if err = errors.Join(err, read(int64(entryBytes+len(data)))); err != nil {
				return err
			}
		}
	})
	return gap, unlessMissing(err)
}

// checkLinks returns a gap unless the blocks on disk form a chain from the stream's first message
// to the messages that the source has in memory.
func (f files) checkLinks(source Source) (*Gap, error) {
	s := stream{files: f}
	if linked, err := s.link(source); !linked || err != nil || s.low.block == 0 {
		return nil, err
	}
	lacks := s.low.block
	gap := f.gap(indexSuffix, (lacks-1)*entryBytes, "%s are not in memory, and the archive cannot give them", messages(0, lacks))
	size := f.size(indexSuffix)
	if size < 0 {
		gap.Offset, gap.Found = 0, "the file is missing; "+gap.Found
	}
	entries, err := f.entries(0, lacks)
	blank := !slices.ContainsFunc(entries, func(e entry) bool { return e.length > 0 })
	gap.Unwritten, gap.Removed = blank && size > int64(lacks*entryBytes), blank && f.size(removedSuffix) >= 0
	return gap, err
}

// size returns the size of the stream's file with the given suffix, or -1 if that file does not
// exist.
func (f files) size(suffix string) int64 {
	info, err := os.Stat(string(f) + suffix)
	if errors.Is(err, fs.ErrNotExist) {
		return -1
	} else if err != nil {
		// The caller gets the error when it reads the file.
		return 0
	}
	return info.Size()
}

func (f files) gap(suffix string, offset uint64, format string, values ...any) *Gap {
	return &Gap{File: filepath.Base(string(f)) + suffix, Offset: int64(offset), Found: fmt.Sprintf(format, values...)}
}

// messages describes the messages in a range of blocks, for an error text. The range excludes its
// end.
func messages(from, to uint64) string {
	return fmt.Sprintf("messages %d to %d", from*BlockMessages+1, to*BlockMessages)
}
