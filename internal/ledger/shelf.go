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

// shelf has the segments, and knows for each key which of them have it. So a search opens no file
// that has nothing of its owner. Only the maker changes the shelf, so it reads without the lock.
type shelf struct {
	dir       string
	bytesRead atomic.Int64

	mu       sync.RWMutex
	segments []*segment // ordered by their entries
	keys     map[owner][]*keyState
	slots    int
	ends     ends
}

// keyState has a bit for the slot of each segment that has items of the key.
type keyState struct {
	key
	digest digest
	slots  []uint64
}

func (k *keyState) isIn(g *segment) bool {
	return g.slot/64 < len(k.slots) && k.slots[g.slot/64]>>(g.slot%64)&1 != 0
}

// note says that a segment has a key. The caller has the lock.
func (h *shelf) note(k key, g *segment) *keyState {
	all := h.keys[k.Owner]
	at := slices.IndexFunc(all, func(known *keyState) bool { return known.Class == k.Class })
	if at < 0 {
		at, all = len(all), append(all, &keyState{key: k, digest: k.digest()})
		h.keys[k.Owner] = all
	}
	state := all[at]
	for len(state.slots) <= g.slot/64 {
		state.slots = append(state.slots, 0)
	}
	state.slots[g.slot/64] |= 1 << (g.slot % 64)
	return state
}

// insert adds a segment with its keys.
func (h *shelf) insert(g *segment, keys []key) {
	h.mu.Lock()
	defer h.mu.Unlock()
	g.slot = h.slots
	h.slots++
	for _, k := range keys {
		h.note(k, g)
	}
	at := len(h.segments)
	for at > 0 && h.segments[at-1].To.Entry.Index > g.From.Entry.Index {
		at--
	}
	h.segments = slices.Insert(h.segments, at, g)
}

// extend lets a draft reach up to an edge, with the items that were collected on the way.
func (h *shelf) extend(g *segment, to edge, c *collector) {
	h.mu.Lock()
	defer h.mu.Unlock()
	rest := c.items
	for _, k := range c.keys {
		it := firstItem(rest)
		rest = rest[len(it):]
		g.draft.add(h.note(k, g), it)
		g.Ranges[k.Owner.List][bit(k.Class.Late)].add(it.place(), it.time())
	}
	g.draft.sort()
	g.To = to
}

// write makes a file of a draft.
func (h *shelf) write(g *segment) error {
	written := g.head
	encoded, err := g.draft.encode(&written)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(h.dir, 0o700); err != nil {
		return err
	}
	os.Remove(written.path(h.dir)) // it may be a link into an archive that is missing
	if err := os.WriteFile(written.path(h.dir), encoded, 0o600); err != nil {
		return errors.Join(err, os.Remove(written.path(h.dir)))
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	g.head, g.draft = written, nil
	return nil
}

func (h *shelf) remove(g *segment) {
	h.mu.Lock()
	h.segments = slices.DeleteFunc(h.segments, func(other *segment) bool { return other == g })
	h.mu.Unlock()
	// A link into a missing archive stays, so that its file counts again when that is back.
	if _, err := os.Stat(g.path(h.dir)); err == nil && g.draft == nil {
		os.Remove(g.path(h.dir)) // one that stays is removed at the next start
	}
}

func (h *shelf) open(path string) (file, error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%w: %w", errDamaged, err)
	}
	return file{f, &h.bytesRead}, err
}

// load reads the contents of all files, and removes those that are of no use.
func (h *shelf) load() error {
	entries, err := os.ReadDir(h.dir) // in the order of the names, and so of the entries
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, e := range entries {
		if filepath.Ext(e.Name()) != config.StatementsSuffix || e.Name() == endsFile {
			continue
		}
		path := filepath.Join(h.dir, e.Name())
		f, err := h.open(path)
		if err != nil && e.Type() == fs.ModeSymlink {
			continue // loadMoved tries again
		} else if err != nil {
			return err
		}
		c, err := f.contents()
		f.Close()
		if err != nil || c.Head.path(h.dir) != path || c.Head.From.Entry.Index < h.end().Entry.Index {
			os.Remove(path)
			continue
		}
		h.insert(&segment{head: c.Head}, c.Keys)
	}
	return nil
}

// end returns the edge behind the last segment.
func (h *shelf) end() edge {
	if len(h.segments) == 0 {
		return edge{}
	}
	return h.segments[len(h.segments)-1].To
}

// follow removes the segments whose entries the records no longer have: the days were removed, or a
// restore or a takeover has given them up. A position has a checksum over all earlier entries, so a
// good segment vouches for the one that it continues.
func (h *shelf) follow(all *records.Reader) {
	var next *segment
	for _, g := range slices.Backward(slices.Clone(h.segments)) {
		end := g.To.Entry
		continued := next != nil && next.From.Entry == end
		if !all.Reaches(end.Index) || !continued && !all.Has(end) {
			h.remove(g)
			continue
		}
		next = g
	}
}

// removeVanished forgets the files that somebody has deleted.
func (h *shelf) removeVanished() {
	for _, g := range slices.Clone(h.segments) {
		if g.draft != nil {
			continue
		}
		if _, err := os.Stat(g.path(h.dir)); errors.Is(err, fs.ErrNotExist) {
			h.remove(g)
		}
	}
}

// hole is the entries between two segments, or before the first one.
type hole struct{ from, to edge }

func (h *shelf) holes() (all []hole) {
	var from edge
	for _, g := range h.segments {
		if g.From.Entry.Index > from.Entry.Index {
			all = append(all, hole{from, g.From})
		}
		from = g.To
	}
	return all
}

// find runs a search. With an error it returns the segment that it could not read. The caller has
// the lock for reading.
func (h *shelf) find(s *search) (*segment, error) {
	var keys []*keyState
	for _, k := range h.keys[s.owner] {
		if s.wants == nil || s.wants(&k.Class) {
			keys = append(keys, k)
		}
	}
	for _, g := range inOrder(h.segments, s.rising) {
		ranges := &g.Ranges[s.owner.List]
		if !s.meets(&ranges[0]) && !s.meets(&ranges[1]) {
			continue
		}
		if err := h.findIn(g, keys, s); err != nil {
			return g, fmt.Errorf("%s: %w", g.path(h.dir), err)
		}
	}
	return nil, nil
}

func (h *shelf) findIn(g *segment, keys []*keyState, s *search) (err error) {
	var f file
	for _, k := range keys {
		if !k.isIn(g) || !s.meets(&g.Ranges[s.owner.List][bit(k.Class.Late)]) {
			continue
		}
		if g.draft != nil {
			g.draft.scan(k, s)
			s.endRun()
			continue
		}
		if f.File == nil {
			if f, err = h.open(g.path(h.dir)); err != nil {
				return err
			}
			defer f.Close()
		}
		if err := f.scan(&g.head, k.digest, s); err != nil {
			return err
		}
		s.endRun()
	}
	return nil
}
