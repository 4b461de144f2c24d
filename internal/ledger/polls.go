package ledger

import (
	"bytes"
	"encoding/binary"
	"encoding/gob"
	"math"
	"os"
	"path/filepath"
	"slices"

	"exchange/internal/config"
)

// A client polls for the items behind its last one, whose day may have left the records since. The
// poll must work if the removed days had no further item for that client. Two things see to that:
//
//   - Before the shelf removes the segments of old days, it notes where each of their keys ended.
//   - An empty answer to a poll for rows has a newer cursor. That also helps at a replica that has
//     never had those days.

// endsFile is in the folder of the segments. It has the ends as gob, and their checksum.
const endsFile = "ends" + config.StatementsSuffix

// ends has the last item of each key in some adjacent segments that were removed. The fields are
// exported for gob.
type ends struct {
	From, To edge
	Of       map[owner]map[class]itemRange
}

// cursorStep is after how many commands the cursor of a poll advances at a replica without records.
const cursorStep = 1024

// nextCursor returns Page.Next for a poll that has found nothing up to the command live.through.
// The cursor advances only in large steps, because some clients ask again until they get none.
func (r *Reader) nextCursor(q *Query, live *newest) ID {
	command := live.through / cursorStep * cursorStep
	if r.store != nil {
		command = r.store.shelf.lastStart()
	}
	isPoll := q.Oldest && q.Low != ID{} && q.High.Index == math.MaxUint64 && q.To == math.MaxInt64
	if !isPoll || command <= q.Low.Index || command > live.through {
		return ID{}
	}
	return ID{command + live.jumps.at(command), math.MaxUint32}
}

// lastStart returns the last command before the newest segment.
func (h *shelf) lastStart() uint64 {
	h.mu.RLock()
	defer h.mu.RUnlock()
	if len(h.segments) == 0 {
		return 0
	}
	return h.segments[len(h.segments)-1].From.Command
}

// noteEnds notes the ends of the oldest segments, whose entries the records no longer reach. After
// a failure, polls from before those segments are refused.
func (h *shelf) noteEnds(reaches func(entry uint64) bool) error {
	noted := h.ends.To
	for _, g := range h.segments {
		if reaches(g.To.Entry.Index) {
			break
		}
		if g.To.Entry.Index <= h.ends.To.Entry.Index && h.continuesEnds() {
			continue // the day was put back, and is removed again
		}
		last, err := h.lastItems(g)
		if err != nil {
			return err
		}
		h.addEnds(g, last)
	}
	if h.ends.To == noted {
		return nil
	}
	return h.writeEnds()
}

// lastItems returns the highest place and the latest time of each key of a segment.
func (h *shelf) lastItems(g *segment) (map[key]itemRange, error) {
	last := map[key]itemRange{}
	for who, keys := range h.keys {
		for i, k := range keys {
			s := everything(who, place{}, place{math.MaxUint64, math.MaxUint64})
			s.limit, s.rising = 1, false
			if err := h.findIn(g, keys[i:i+1], &s); err != nil {
				return nil, err
			}
			if len(s.found) == 0 {
				continue
			}
			end := itemRange{Last: s.found[0].place(), Ended: s.found[0].time()}
			if g.TimesFall || g.draft != nil {
				end.Ended = g.Ranges[who.List][bit(k.Class.Late)].Ended
			}
			last[k.key] = end
		}
	}
	return last, nil
}

func (h *shelf) addEnds(g *segment, last map[key]itemRange) {
	h.mu.Lock()
	defer h.mu.Unlock()
	e := &h.ends
	if e.To.Entry != g.From.Entry {
		*e = ends{From: g.From}
	}
	if e.Of == nil {
		e.Of = map[owner]map[class]itemRange{}
	}
	for k, end := range last {
		if e.Of[k.Owner] == nil {
			e.Of[k.Owner] = map[class]itemRange{}
		}
		all := e.Of[k.Owner][k.Class]
		all.add(end.Last, end.Ended)
		e.Of[k.Owner][k.Class] = all
	}
	e.To = g.To
}

func (h *shelf) writeEnds() error {
	var encoded bytes.Buffer
	if err := gob.NewEncoder(&encoded).Encode(h.ends); err != nil {
		return err
	}
	file := binary.LittleEndian.AppendUint32(encoded.Bytes(), checksum(encoded.Bytes()))
	return os.WriteFile(filepath.Join(h.dir, endsFile), file, 0o600)
}

// loadEnds takes a damaged file for a missing one.
func (h *shelf) loadEnds() {
	file, err := os.ReadFile(filepath.Join(h.dir, endsFile))
	length := len(file) - 4
	if err != nil || length < 0 || checksum(file[:length]) != binary.LittleEndian.Uint32(file[length:]) {
		return
	}
	var stored ends
	if gob.NewDecoder(bytes.NewReader(file[:length])).Decode(&stored) != nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.ends = stored
}

// continuesEnds reports whether a segment begins where the ends stop. A position has a checksum
// over all earlier entries, so the ends are then of the same history.
func (h *shelf) continuesEnds() bool {
	return slices.ContainsFunc(h.segments, func(g *segment) bool { return g.From.Entry == h.ends.To.Entry })
}

// rulesOut reports whether the ends prove that a hole has no item for a search. The caller has the
// lock for reading.
func (h *shelf) rulesOut(gap *hole, s *search) bool {
	e := &h.ends
	if gap.to.Entry.Index > e.To.Entry.Index || !h.continuesEnds() {
		return false
	}
	if gap.from.Entry.Index < e.From.Entry.Index && s.needs(&gap.from, &e.From) {
		return false
	}
	for of, end := range e.Of[s.owner] {
		if (s.wants == nil || s.wants(&of)) && s.low.before(end.Last) && end.Ended >= s.from {
			return false
		}
	}
	return true
}
