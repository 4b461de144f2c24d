package journal

import (
	"errors"
	"fmt"
)

// Source returns records in order, and io.EOF behind the last one. A Reader of another replica's
// journal is one.
type Source interface{ Next() (Record, error) }

// Repair replaces the damaged records of a journal that is not open by those that another replica
// has. What from returns before the first damaged record is skipped. All checksums must match those
// of the records around them. If there is more damage, the next Open or Verify reports it.
func Repair(dir string, o Options, d *Damage, from Source) error {
	o = o.withDefaults()
	unlock, err := o.Disk.Lock(dir)
	if err != nil {
		return fmt.Errorf("repair the journal: %w", err)
	}
	return errors.Join(repair(dir, o.Disk, d, from), unlock())
}

func repair(dir string, disk Disk, d *Damage, from Source) error {
	f := &files{dir: dir, disk: disk}
	var missing *Damage
	if err := f.load(); errors.As(err, &missing) && missing.File == d.File && missing.segment != nil {
		return f.splice(missing.segment, missing.gap, from)
	} else if err != nil {
		return fmt.Errorf("repair the journal: %w", err)
	}
	e, m, err := f.kept()
	if err != nil {
		return fmt.Errorf("repair the journal: %w", err)
	}
	f.newestExtent = &e
	return errors.Join(f.repair(d, from), m.Close(false))
}

// Repair replaces damaged records by those of another replica, while the journal is in use. It is
// what the function Repair is for a journal that cannot be opened.
func (j *Journal) Repair(d *Damage, from Source) error {
	j.repairing.Lock()
	defer j.repairing.Unlock()
	j.writing.Lock()
	if d.File == j.newest.name { // the writer needs a file that is not replaced
		if err := j.roll(0); err != nil {
			j.fail(err)
		}
	}
	j.writing.Unlock()
	if err := j.Err(); err != nil {
		return err
	}
	return j.repair(d, from)
}

// repair looks at the segment once more: it may have changed since the damage was found.
func (f *files) repair(d *Damage, from Source) error {
	f.mu.Lock()
	s := f.oldest
	f.mu.Unlock()
	for ; s != nil; s = s.next.Load() {
		if s.name != d.File {
			continue
		}
		all, err := f.check(s, f.disk)
		if err != nil {
			return fmt.Errorf("repair the journal: %w", err)
		}
		for _, found := range all {
			if found.First == d.First {
				return f.splice(s, found.gap, from)
			}
		}
	}
	return nil // pruned, or repaired
}

// splice writes a segment anew, with the records of from in place of the gap.
func (f *files) splice(s *segment, g gap, from Source) error {
	fresh, err := f.disk.Create(s.name+newSuffix, 0)
	if err != nil {
		return fmt.Errorf("repair %s: %w", s.name, err)
	}
	err = f.rewrite(fresh, s, g, from)
	if err == nil {
		err = fresh.Sync()
	}
	err = errors.Join(err, fresh.Close())
	f.removing.Lock()
	defer f.removing.Unlock()
	if err == nil && g.err != errMissing && !f.has(s) { // dropped meanwhile
		return f.disk.Remove(s.name + newSuffix)
	}
	if err == nil {
		err = s.replace(f.disk, s.name+newSuffix)
	}
	if err == nil {
		err = f.disk.SyncDir(f.dir)
	}
	if err != nil {
		return fmt.Errorf("repair %s: %w", s.name, err)
	}
	return nil
}

func (f *files) rewrite(fresh File, s *segment, g gap, from Source) error {
	w := &appender{file: fresh}
	w.write(s.page())
	if g.err == errMissing {
		if _, err := w.fill(g, from); err != nil {
			return err
		}
		return w.err
	}
	old, err := f.disk.Open(s.name)
	if err != nil {
		return err
	}
	defer old.Close()
	w.copy(old, segmentPage, g.from)
	at, err := w.fill(g, from)
	if err != nil {
		return err
	}
	if g.to != toEnd {
		c := newCursor(old)
		c.at = g.to
		if _, err := c.next(at); err == errOrder {
			return fmt.Errorf("the other replica's record %d does not fit before the next one here; ask another replica", at.Index)
		}
		w.copy(old, g.to, toEnd)
	}
	w.closeTwice()
	return w.err
}
