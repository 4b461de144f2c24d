package archive

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
)

// Copy replaces the archive in one directory by a copy of the archive in another, which may be in
// use. It calls progress with the number of bytes copied. Unless exact is set, the copy leaves out
// the space of removed blocks.
func Copy(ctx context.Context, from, to string, exact bool, progress func(done, total int64)) error {
	if err := Remove(to); err != nil {
		return err
	}
	all := sizes(from)
	copied := counting(ctx, all, progress)
	for name := range all {
		if err := makeDir(to); err != nil {
			return err
		}
		source, target := files(filepath.Join(from, name)), files(filepath.Join(to, name))
		var err error
		if source.hasNote() && !exact {
			err = source.copyBlocksTo(target, copied)
		} else {
			// The index is copied first, so that every block that it lists is in the data file.
			err = unlessMissing(source.copyTo(target, indexSuffix, copied), source.copyTo(target, blocksSuffix, copied))
		}
		if err := unlessMissing(err, source.copyTo(target, removedSuffix, copied), target.sync()); err != nil {
			return err
		}
	}
	return nil
}

// counting returns a function that adds up the processed bytes, and passes the sum to progress.
// That function returns an error once the context is cancelled.
func counting(ctx context.Context, sizes map[string]int64, progress func(done, total int64)) func(bytes int64) error {
	var done, total int64
	for _, size := range sizes {
		total += size
	}
	return func(bytes int64) error {
		done += bytes
		progress(done, total)
		return ctx.Err()
	}
}

func (f files) copyTo(target files, suffix string, copied func(bytes int64) error) error {
	return f.use(suffix, os.O_RDONLY, func(in *os.File) error {
		return target.use(suffix, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, func(out *os.File) error {
			for {
				n, err := io.CopyN(out, in, 16<<20)
				if err == io.EOF {
					return copied(n)
				}
				if err = errors.Join(err, copied(n)); err != nil {
					return err
				}
			}
		})
	})
}

// copyBlocksTo copies the blocks that the index lists, without the space of removed blocks. It
// copies a damaged block as it is, so that a check of the copy finds the damage.
func (f files) copyBlocksTo(target files, copied func(bytes int64) error) error {
	var data []byte
	return f.eachEntry(func(block uint64, e entry) error {
		data = append(data[:0], make([]byte, min(e.length, maxBlockBytes))...)
		err := f.readAt(blocksSuffix, data, e.offset)
		e.offset = 0
		return errors.Join(err, target.write(block, []entry{e}, data), copied(int64(len(data))))
	})
}
