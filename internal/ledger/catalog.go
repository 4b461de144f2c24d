package ledger

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"exchange/internal/config"
	"exchange/internal/records"
)

// catalog lists all segments, and records which segments contain each partition. A search therefore
// opens only the files that have items of its participant. Only the builder goroutine changes the
// catalog, so that goroutine may read the catalog without the lock.
type catalog struct {
	dir       string
	bytesRead atomic.Int64

	mu sync.RWMutex
	// segments is sorted by log index, the oldest segment first.
	segments   []*segment
	partitions map[owner][]*partitionState
	slots      int
	watermarks watermarks
}

// partitionState records which segments contain a partition. Its field slots is a bitmap that is
// indexed by segment.slot.
type partitionState struct {
	partition
	digest digest
	slots  []uint64
}

func (k *partitionState) isIn(g *segment) bool {
	return g.slot/64 < len(k.slots) && k.slots[g.slot/64]>>(g.slot%64)&1 != 0
}

// register records that a segment contains a partition. The caller must hold the write lock.
func (cat *catalog) register(k partition, g *segment) *partitionState {
	all := cat.partitions[k.Owner]
	at := slices.IndexFunc(all, func(known *partitionState) bool { return known.Class == k.Class })
	if at < 0 {
		at, all = len(all), append(all, &partitionState{partition: k, digest: k.digest()})
		cat.partitions[k.Owner] = all
	}
	state := all[at]
	for len(state.slots) <= g.slot/64 {
		state.slots = append(state.slots, 0)
	}
	state.slots[g.slot/64] |= 1 << (g.slot % 64)
	return state
}

// insert adds a segment to the catalog, and registers the partitions that the segment contains.
func (cat *catalog) insert(g *segment, partitions []partition) {
	cat.mu.Lock()
	defer cat.mu.Unlock()
	g.slot = cat.slots
	cat.slots++
	for _, k := range partitions {
		cat.register(k, g)
	}
	at := len(cat.segments)
	for at > 0 && cat.segments[at-1].To.Entry.Index > g.From.Entry.Index {
		at--
	}
	cat.segments = slices.Insert(cat.segments, at, g)
}

// extend adds the collector's items to a segment's memtable, and moves the segment's end to the
// given boundary.
func (cat *catalog) extend(g *segment, to boundary, c *collector) {
	cat.mu.Lock()
	defer cat.mu.Unlock()
	rest := c.items
	for _, k := range c.partitions {
		it := firstItem(rest)
		rest = rest[len(it):]
		g.memtable.add(cat.register(k, g), it)
		g.Ranges[k.Owner.List][bit(k.Class.Late)].add(it.sortKey(), it.time())
	}
	g.memtable.sort()
	g.To = to
}

// write saves a segment's memtable as a file, and then releases the memtable.
func (cat *catalog) write(g *segment) error {
	written := g.header
	encoded, err := g.memtable.encode(&written)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(cat.dir, 0o700); err != nil {
		return err
	}
	// The path may be a dangling symbolic link into a missing archive, which would fail the write.
	os.Remove(written.path(cat.dir))
	if err := os.WriteFile(written.path(cat.dir), encoded, 0o600); err != nil {
		return errors.Join(err, os.Remove(written.path(cat.dir)))
	}
	cat.mu.Lock()
	defer cat.mu.Unlock()
	g.header, g.memtable = written, nil
	return nil
}

func (cat *catalog) remove(g *segment) {
	cat.mu.Lock()
	cat.segments = slices.DeleteFunc(cat.segments, func(other *segment) bool { return other == g })
	cat.mu.Unlock()
	// A symbolic link into a missing archive is kept, so that the file can be used again when the
	// archive returns.
	if _, err := os.Stat(g.path(cat.dir)); err == nil && g.memtable == nil {
		// If the removal fails, the next start of the replica examines the file again.
		os.Remove(g.path(cat.dir))
	}
}

func (cat *catalog) open(path string) (file, error) {
	f, err := os.Open(path)
	// Root may have moved the file to an archive that the replica has no permission to read.
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		err = fmt.Errorf("%w: %w", errDamaged, err)
	}
	return file{f, &cat.bytesRead}, err
}

// load adds the segment files in the directory to the catalog. It deletes a file that is damaged,
// has the wrong name, or overlaps an earlier segment.
func (cat *catalog) load() error {
	// ReadDir sorts the files by name, and each name begins with the segment's first log index.
	entries, err := os.ReadDir(cat.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, e := range entries {
		if filepath.Ext(e.Name()) != config.StatementsSuffix || e.Name() == watermarksFile {
			continue
		}
		path := filepath.Join(cat.dir, e.Name())
		f, err := cat.open(path)
		if err != nil && e.Type() == fs.ModeSymlink {
			// The link's archive may be missing. The method loadMoved tries the link again later.
			continue
		} else if err != nil {
			return err
		}
		c, err := f.contents()
		f.Close()
		if err != nil || c.Head.path(cat.dir) != path || c.Head.From.Entry.Index < cat.end().Entry.Index {
			os.Remove(path)
			continue
		}
		cat.insert(&segment{header: c.Head}, c.Keys)
	}
	return nil
}

// end returns the boundary at which the newest segment ends, or zero if there is no segment.
func (cat *catalog) end() boundary {
	if len(cat.segments) == 0 {
		return boundary{}
	}
	return cat.segments[len(cat.segments)-1].To
}

// removeStale removes the segments whose log entries are no longer in the records, because their
// days were deleted, or because a restore or a takeover has discarded the entries. A log position
// includes a checksum of all earlier entries. So if a valid segment begins where another segment
// ends, that earlier segment belongs to the same history, and its position need not be looked up.
func (cat *catalog) removeStale(all *records.Reader) {
	var next *segment
	for _, g := range slices.Backward(slices.Clone(cat.segments)) {
		end := g.To.Entry
		continued := next != nil && next.From.Entry == end
		if !all.Reaches(end.Index) || !continued && !all.Has(end) {
			cat.remove(g)
			continue
		}
		next = g
	}
}

// removeVanished removes the segments whose files no longer exist.
func (cat *catalog) removeVanished() {
	for _, g := range slices.Clone(cat.segments) {
		if g.memtable != nil {
			continue
		}
		if _, err := os.Stat(g.path(cat.dir)); errors.Is(err, fs.ErrNotExist) {
			cat.remove(g)
		}
	}
}

// hole is a range of log entries that no segment covers. It lies between two segments, or before
// the first segment.
type hole struct{ from, to boundary }

func (cat *catalog) holes() (all []hole) {
	var from boundary
	for _, g := range cat.segments {
		if g.From.Entry.Index > from.Entry.Index {
			all = append(all, hole{from, g.From})
		}
		from = g.To
	}
	return all
}

// find runs a search over all segments. If a segment cannot be read, find returns that segment with
// the error. The caller must hold the read lock.
func (cat *catalog) find(s *search) (*segment, error) {
	var partitions []*partitionState
	for _, k := range cat.partitions[s.owner] {
		if s.wants == nil || s.wants(&k.Class) {
			partitions = append(partitions, k)
		}
	}
	for _, g := range inOrder(cat.segments, s.rising) {
		ranges := &g.Ranges[s.owner.List]
		if !s.overlaps(&ranges[0]) && !s.overlaps(&ranges[1]) {
			continue
		}
		if err := cat.findIn(g, partitions, s); err != nil {
			return g, fmt.Errorf("%s: %w", g.path(cat.dir), err)
		}
	}
	return nil, nil
}

func (cat *catalog) findIn(g *segment, partitions []*partitionState, s *search) (err error) {
	var f file
	for _, k := range partitions {
		if !k.isIn(g) || !s.overlaps(&g.Ranges[s.owner.List][bit(k.Class.Late)]) {
			continue
		}
		if g.memtable != nil {
			g.memtable.scan(k, s)
			s.endRun()
			continue
		}
		if f.File == nil {
			if f, err = cat.open(g.path(cat.dir)); err != nil {
				return err
			}
			defer f.Close()
		}
		if err := f.scan(&g.header, k.digest, s); err != nil {
			return err
		}
		s.endRun()
	}
	return nil
}
