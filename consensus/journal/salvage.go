package journal

import (
	"errors"
	"fmt"
	"io/fs"
)

// Salvage passes every intact record after an index to a callback, in order, until the callback
// returns false. It skips damage, so records may be missing in between. A payload is valid only
// during the call.
//
// The journal may be open, or too damaged to be opened. So replicas can repair each other even if
// all of their journals are damaged.
func Salvage(dir string, o Options, after uint64, each func(Record) bool) error {
	f := &files{dir: dir, disk: o.withDefaults().Disk}
	// Even if a segment's header is damaged, f.load has found the newer segments.
	if err := f.load(); err != nil && !errors.As(err, new(*Damage)) {
		return fmt.Errorf("read the journal in %s: %w", dir, err)
	}
	return f.salvage(after, each)
}

func (f *files) salvage(after uint64, each func(Record) bool) error {
	f.mu.Lock()
	s := f.oldest
	f.mu.Unlock()
	for more := true; s != nil && more; s = s.next.Load() {
		until := uint64(noLimit)
		if next := s.next.Load(); next != nil {
			until = next.start.Index
		}
		if until <= after {
			continue
		}
		file, err := f.disk.Open(s.name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return err
		}
		_, err = scanAll(file, s, until, func(r Record) bool {
			more = r.After.Index <= after || each(r)
			return more
		})
		if err = errors.Join(err, file.Close()); err != nil {
			return fmt.Errorf("read %s: %w", s.name, err)
		}
	}
	return nil
}
