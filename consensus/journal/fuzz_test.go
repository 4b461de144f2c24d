package journal_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"exchange/consensus/journal"
	"exchange/internal/consensus/simdisk"
)

// stored is a journal.Source that returns the records that the test has appended. It stands in for
// the other replica from which a repair fetches records.
type stored struct {
	w     *world
	index uint64
}

func (s *stored) Next() (journal.Record, error) {
	if s.index >= s.w.appended {
		return journal.Record{}, io.EOF
	}
	s.index++
	return s.w.record(s.index), nil
}

// storedJournal builds a small journal, and returns the names and contents of its files. The
// journal has several segments and a snapshot, and has been reopened once.
func storedJournal(tb testing.TB) (w *world, names []string, files map[string][]byte) {
	w = newWorld(1, simdisk.Faults{})
	w.o.SegmentBytes = 12 << 10
	if err := w.open(); err != nil {
		tb.Fatal(err)
	}
	for index := uint64(1); index <= 90; index++ {
		if !w.j.Append(w.record(index)) {
			tb.Fatal("no room")
		}
		w.appended = index
		if index%7 == 0 {
			w.j.Work()
		}
		if index%20 == 0 {
			w.j.Mark()
		}
		if index == 40 {
			if err := w.j.Close(); err != nil {
				tb.Fatal(err)
			}
			if err := w.open(); err != nil {
				tb.Fatal(err)
			}
		}
	}
	if err := w.j.SaveSnapshot(w.position(35), 1, 1, strings.NewReader(w.state(35))); err != nil {
		tb.Fatal(err)
	}
	if err := w.j.Close(); err != nil {
		tb.Fatal(err)
	}
	names, err := w.disk.List(w.dir())
	if err != nil {
		tb.Fatal(err)
	}
	files = map[string][]byte{}
	for _, name := range names {
		f, err := w.disk.Open(filepath.Join(w.dir(), name))
		if err != nil {
			tb.Fatal(err)
		}
		files[name], err = io.ReadAll(io.NewSectionReader(f, 0, 1<<40))
		if err != nil {
			tb.Fatal(err)
		}
	}
	return w, names, files
}

// FuzzReader changes bytes of a stored journal, and opens it. Each change has four bytes: one
// selects the file, two the offset, and one is XORed with the byte there. If that last byte is 0,
// the file is truncated instead.
//
// The journal must never return a record that was not stored, and must find and repair the damage
// of a single changed byte. If the fuzzed boolean is true, the checksums are recomputed after the
// changes. The journal may then return anything, but must neither hang nor panic.
func FuzzReader(f *testing.F) {
	whole, names, files := storedJournal(f)
	f.Add([]byte{}, false)
	f.Add([]byte{0, 0, 140, 1}, false)
	f.Add([]byte{1, 2, 0, 128, 2, 1, 0, 0}, false)
	f.Add([]byte{0, 1, 8, 255}, true)
	f.Add([]byte{3, 0, 8, 1, 2, 1, 30, 64}, true)
	f.Fuzz(func(t *testing.T, changes []byte, match bool) {
		w := newWorld(1, simdisk.Faults{})
		w.o = whole.o
		w.o.Disk = w.disk
		w.decided, w.appended = whole.decided, whole.appended
		changed, one := map[string][]byte{}, len(changes) < 8 && (len(changes) < 4 || changes[3] != 0)
		for ; len(changes) >= 4; changes = changes[4:] {
			name := names[int(changes[0])%len(names)]
			b := changed[name]
			if b == nil {
				b = append([]byte(nil), files[name]...)
			}
			if at := placeIn(name, b, int(binary.BigEndian.Uint16(changes[1:]))); at < len(b) {
				b[at] ^= changes[3]
				if changes[3] == 0 {
					b = b[:at]
				}
			}
			changed[name] = b
		}
		if _, err := w.disk.Lock(w.dir()); err != nil {
			t.Fatal(err)
		}
		for _, name := range names {
			b := files[name]
			if c, ok := changed[name]; ok {
				b = c
				if match && strings.HasSuffix(name, ".segment") {
					matchChecksums(b)
				}
			}
			if err := write(w.disk, filepath.Join(w.dir(), name), b); err != nil {
				t.Fatal(err)
			}
		}
		if err := w.disk.SyncDir(w.dir()); err != nil {
			t.Fatal(err)
		}
		w.disk.Kill()
		if match {
			readAnything(w)
		} else if err := w.readChanged(one); err != nil {
			t.Fatal(err)
		}
	})
}

func write(d *simdisk.Disk, name string, b []byte) error {
	f, err := d.Create(name, int64(len(b)))
	if err != nil {
		return err
	}
	if len(b) > 0 {
		if _, err = f.WriteAt(b, 0); err != nil {
			return err
		}
	}
	return errors.Join(f.Sync(), f.Close())
}

// placeIn maps a fuzzed number to an offset in the file. It skips the padding after a segment's
// headers.
func placeIn(name string, b []byte, at int) int {
	const header, second, records = 128, 4096, 8192
	switch {
	case !strings.HasSuffix(name, ".segment") || at < header:
		return at % max(len(b), 1)
	case at < 2*header:
		return second + at - header
	}
	return records + (at-2*header)%max(len(b)-records, 1)
}

// matchChecksums recomputes the checksums of a segment from its content.
func matchChecksums(b []byte) {
	const header, second, records, record = 128, 4096, 8192, 48
	for _, at := range []int{0, second} {
		if len(b) >= at+header {
			binary.LittleEndian.PutUint32(b[at+12:], 0)
			binary.LittleEndian.PutUint32(b[at+12:], crc32.Checksum(b[at:at+header], castagnoli))
		}
	}
	for at := records; at+record <= len(b); {
		h := b[at : at+record]
		length := int(binary.LittleEndian.Uint32(h[4:]) & (1<<30 - 1))
		if at+record+length > len(b) {
			return
		}
		chain := crc32.Update(binary.LittleEndian.Uint32(h[24:]), castagnoli, b[at+record:at+record+length])
		binary.LittleEndian.PutUint32(h[28:], chain)
		binary.LittleEndian.PutUint32(h, crc32.Checksum(h[4:], castagnoli))
		at += record + length
	}
}

// readAnything inspects, opens, repairs and reads the journal as a replica would, and ignores
// errors.
func readAnything(w *world) {
	if v, err := journal.Inspect(w.dir(), w.o); err == nil {
		_, _ = v.Verify()
	}
	for range 10 {
		j, err := journal.Open(w.dir(), w.o)
		var d *journal.Damage
		if errors.As(err, &d) && journal.Repair(w.dir(), w.o, d, &stored{w, d.First - 1}) == nil {
			continue
		}
		if err != nil {
			return
		}
		for _, s := range j.Snapshots() {
			if f, err := s.Open(); err == nil {
				_, _ = io.Copy(io.Discard, f)
				f.Close()
			}
		}
		if r, err := j.Read(j.First().Index); err == nil {
			for err == nil {
				_, err = r.Next()
			}
			r.Close()
		}
		_, _ = j.Verify()
		_ = j.Close()
		return
	}
}

// readChanged opens, repairs and checks a journal with changed bytes. If the parameter one is true,
// the repair must succeed and lose no record. Set it only if at most one byte was changed, and no
// file was truncated.
func (w *world) readChanged(one bool) error {
	for range 20 {
		j, err := journal.Open(w.dir(), w.o)
		var d *journal.Damage
		if errors.As(err, &d) && d.First > 0 {
			err = journal.Repair(w.dir(), w.o, d, &stored{w, d.First - 1})
			if err != nil {
				return fmt.Errorf("repair %v: %w", d, err)
			}
			continue
		}
		if d != nil && !one {
			return nil // several changes may destroy both copies of a header, which cannot be repaired
		}
		if err != nil {
			return err
		}
		w.j = j
		if last := j.Last(); last.Index > w.appended || last != w.position(last.Index) || one && last.Index < w.appended {
			return fmt.Errorf("the last position is %v", last)
		}
		if first := j.First(); first != w.position(first.Index) {
			return fmt.Errorf("the first position is %v", first)
		}
		for _, s := range j.Snapshots() {
			f, err := s.Open()
			if err != nil {
				return err
			}
			if got, err := io.ReadAll(f); err == nil && string(got) != w.state(35) {
				return errors.New("a snapshot has another state")
			}
			f.Close()
		}
		return errors.Join(w.repairAll(), j.Close())
	}
	return errors.New("the journal is damaged again and again")
}

// repairAll reads all records, and repairs what is damaged.
func (w *world) repairAll() error {
	for range 20 {
		all, err := w.j.Verify()
		if err != nil {
			return err
		}
		if len(all) == 0 {
			return w.readOnce(w.j.First().Index)
		}
		for _, d := range all {
			if err := w.j.Repair(d, &stored{w, d.First - 1}); err != nil {
				return err
			}
		}
	}
	return errors.New("the journal is damaged again and again")
}
