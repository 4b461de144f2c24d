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

// A client polls for the items after the last item that it has seen. The day of that item may since
// have been deleted from the records. The poll must still succeed if the deleted days had no later
// item for that client. Two mechanisms ensure this:
//
//   - Before the catalog removes the segments of old days, it saves a watermark for each partition:
//     the highest sort key and the latest time of the removed items.
//   - An empty answer to a poll for ledger rows gives the client a newer cursor. That cursor also
//     works at a replica that never had the deleted days.

// watermarksFile names the file in the segments' directory that stores the watermarks. The file
// holds their gob encoding, followed by a checksum.
const watermarksFile = "ends" + config.StatementsSuffix

// watermarks holds the highest sort key and the latest time of each partition in the segments that
// were removed between From and To. The fields are exported for gob.
type watermarks struct {
	From, To boundary
	Of       map[owner]map[class]itemRange
}

// cursorStep is the step, in commands, by which the cursor of an empty poll advances at a replica
// without a journal.
const cursorStep = 1024

// nextCursor returns a newer cursor for a poll that has found no rows, or the zero ID if the client
// should keep its cursor. The cursor advances only in large steps, because some clients repeat
// their request until the answer has no cursor.
func (r *Reader) nextCursor(q *Query, live *liveResult) ID {
	command := live.through / cursorStep * cursorStep
	if r.store != nil {
		command = r.store.catalog.lastStart()
	}
	isPoll := q.Oldest && q.Low != ID{} && q.High.Index == math.MaxUint64 && q.To == math.MaxInt64
	if !isPoll || command <= q.Low.Index || command > live.through {
		return ID{}
	}
	return ID{command + live.jumps.at(command), math.MaxUint32}
}

// lastStart returns the index of the last command before the newest segment, or 0 if there is no
// segment.
func (cat *catalog) lastStart() uint64 {
	cat.mu.RLock()
	defer cat.mu.RUnlock()
	if len(cat.segments) == 0 {
		return 0
	}
	return cat.segments[len(cat.segments)-1].From.Command
}

// saveWatermarks saves the watermarks of the segments that are about to be removed because their
// days have left the records. If it fails, polls with a cursor in those segments may be refused.
func (cat *catalog) saveWatermarks(reaches func(entry uint64) bool) error {
	noted := cat.watermarks.To
	for _, g := range cat.segments {
		if reaches(g.To.Entry.Index) {
			break
		}
		if g.To.Entry.Index <= cat.watermarks.To.Entry.Index && cat.continuesWatermarks() {
			// The watermarks already cover this segment: its day was removed, restored and removed
			// again.
			continue
		}
		last, err := cat.lastItems(g)
		if err != nil {
			return err
		}
		cat.addWatermarks(g, last)
	}
	if cat.watermarks.To == noted {
		return nil
	}
	return cat.writeWatermarks()
}

// lastItems returns the highest sort key and the latest time of each partition in a segment.
func (cat *catalog) lastItems(g *segment) (map[partition]itemRange, error) {
	last := map[partition]itemRange{}
	for who, partitions := range cat.partitions {
		for i, k := range partitions {
			s := everything(who, sortKey{}, sortKey{math.MaxUint64, math.MaxUint64})
			s.limit, s.rising = 1, false
			if err := cat.findIn(g, partitions[i:i+1], &s); err != nil {
				return nil, err
			}
			if len(s.found) == 0 {
				continue
			}
			end := itemRange{Last: s.found[0].sortKey(), Ended: s.found[0].time()}
			if g.TimesFall || g.memtable != nil {
				end.Ended = g.Ranges[who.List][bit(k.Class.Late)].Ended
			}
			last[k.partition] = end
		}
	}
	return last, nil
}

func (cat *catalog) addWatermarks(g *segment, last map[partition]itemRange) {
	cat.mu.Lock()
	defer cat.mu.Unlock()
	e := &cat.watermarks
	if e.To.Entry != g.From.Entry {
		*e = watermarks{From: g.From}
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

func (cat *catalog) writeWatermarks() error {
	var encoded bytes.Buffer
	if err := gob.NewEncoder(&encoded).Encode(cat.watermarks); err != nil {
		return err
	}
	file := binary.LittleEndian.AppendUint32(encoded.Bytes(), checksum(encoded.Bytes()))
	return os.WriteFile(filepath.Join(cat.dir, watermarksFile), file, 0o600)
}

// loadWatermarks reads the saved watermarks. It ignores a missing or damaged file.
func (cat *catalog) loadWatermarks() {
	file, err := os.ReadFile(filepath.Join(cat.dir, watermarksFile))
	length := len(file) - 4
	if err != nil || length < 0 || checksum(file[:length]) != binary.LittleEndian.Uint32(file[length:]) {
		return
	}
	var stored watermarks
	if gob.NewDecoder(bytes.NewReader(file[:length])).Decode(&stored) != nil {
		return
	}
	cat.mu.Lock()
	defer cat.mu.Unlock()
	cat.watermarks = stored
}

// continuesWatermarks reports whether some segment begins at the log position where the watermarks
// end. A position includes a checksum of all earlier entries, so a match proves that the watermarks
// and the segments come from the same log.
func (cat *catalog) continuesWatermarks() bool {
	return slices.ContainsFunc(cat.segments, func(g *segment) bool { return g.From.Entry == cat.watermarks.To.Entry })
}

// rulesOut reports whether the watermarks prove that a hole contains no item that matches the
// search. The caller must hold the read lock.
func (cat *catalog) rulesOut(gap *hole, s *search) bool {
	e := &cat.watermarks
	if gap.to.Entry.Index > e.To.Entry.Index || !cat.continuesWatermarks() {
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
