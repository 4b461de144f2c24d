package replica

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"sort"
	"time"

	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/internal/planted"
)

// entryTail keeps the entries decided since a state was copied, for the replica that gets the
// state: loading it takes so long that the log, which is a ring, no longer holds them. An entry is
//
//	position behind it, u32 length, payload
//
// little endian. Only the loop changes it. The content of a chunk never changes, so others may read
// the chunks that they got.
type entryTail struct {
	chunks []tailChunk // the oldest first; nil: nothing is kept
	first  uint64      // index of the first entry that is kept, or will be
	asked  int64       // monotonic ns when it was last asked for
	held   bool        // the journal needs them (snapshot_begin.go)
}

type tailChunk struct {
	first uint64 // index of its first entry
	data  []byte // only appended to
}

const (
	tailChunkBytes = 1 << 20 // of a chunk, but for one entry that is longer
	// tailChunks bounds the chunks kept. A replica that needs older entries has to take a newer
	// state.
	tailChunks = 128
	// tailPatience: the entries are dropped when nobody has asked for them for so long.
	tailPatience = 30 * time.Second
	// tailPiece and longestPiece are the least and the most that pieceBytes gives.
	tailPiece    = 4 << 20
	longestPiece = 32 << 20
	tailHeader   = 20 + 4
	tailMagic    = "RPENTRY1"
)

// pieceBytes bounds one answer with entries, except that it has at least one entry. Each answer
// costs a round trip, so a cluster with a long log, as a far standby needs it, sends longer ones.
func (c *Config) pieceBytes() int { return min(max(c.LogBytes/2, tailPiece), longestPiece) }

// nearBytes is the longest answer after which a replica continues from the log. Such an answer was
// not cut off, and the log holds what is committed during the next one for long enough.
func (c *Config) nearBytes() int { return min(c.LogBytes/4, c.pieceBytes()/2) }

// begin keeps what follows the entry with the index, if it is not being kept already.
func (t *entryTail) begin(index uint64, now int64) {
	t.asked = now
	if t.chunks == nil {
		*t = entryTail{chunks: []tailChunk{{first: index + 1}}, first: index + 1, asked: now}
	}
}

// add keeps an entry, if anything is kept: its payload, and the position behind it.
func (t *entryTail) add(after consensus.Position, payload []byte) {
	if t.chunks == nil {
		return
	}
	last := &t.chunks[len(t.chunks)-1]
	if len(last.data) > 0 && len(last.data)+tailHeader+len(payload) > tailChunkBytes {
		if len(t.chunks) == tailChunks {
			t.chunks = append(t.chunks[:0:0], t.chunks[1:]...)
			t.first = t.chunks[0].first
		}
		t.chunks = append(t.chunks, tailChunk{first: after.Index})
		last = &t.chunks[len(t.chunks)-1]
	}
	last.data = after.AppendTo(last.data)
	last.data = binary.LittleEndian.AppendUint32(last.data, uint32(len(payload)))
	last.data = append(last.data, payload...)
}

// expire drops the entries if nobody asks for them any more.
func (t *entryTail) expire(now int64) {
	if t.chunks != nil && !t.held && now-t.asked > int64(tailPatience) {
		*t = entryTail{}
	}
}

// after returns the chunks with the entries that follow the one with the index.
func (t *entryTail) after(index uint64, now int64) ([]tailChunk, error) {
	if t.chunks == nil || index+1 < t.first {
		return nil, ErrGone
	}
	t.asked = now
	i := sort.Search(len(t.chunks), func(i int) bool { return t.chunks[i].first > index+1 }) - 1
	return append([]tailChunk(nil), t.chunks[max(i, 0):]...), nil
}

// copyEntries returns the entries applied after the one with the index, in the format of the
// transfer: whole entries, some MiB at most. What is not in memory is read from the journal.
func (r *Replica) copyEntries(index uint64, chain string) (io.WriterTo, error) {
	a, err := r.keptEntries(index)
	if err != nil && r.storage != nil {
		return r.storage.entries(index, chain)
	}
	return a, err
}

func (r *Replica) keptEntries(index uint64) (io.WriterTo, error) {
	var chunks []tailChunk
	refusal := ErrStopping
	if !r.Do(func() {
		refusal = errNoState
		if r.haveState {
			chunks, refusal = r.tail.after(index, r.now)
		}
	}) || refusal != nil {
		return nil, refusal
	}
	room := len(tailMagic) + crc32.Size
	for _, c := range chunks {
		room += len(c.data)
	}
	piece := r.cfg.pieceBytes()
	out := append(make([]byte, 0, min(room, piece+tailChunkBytes)), tailMagic...)
	for _, c := range chunks {
		for at := 0; at < len(c.data); {
			end := at + tailHeader + int(binary.LittleEndian.Uint32(c.data[at+tailHeader-4:]))
			if binary.LittleEndian.Uint64(c.data[at:]) > index {
				if len(out)+end-at > piece && len(out) > len(tailMagic) {
					return bytes.NewReader(seal(out)), nil
				}
				out = append(out, c.data[at:end]...)
			}
			at = end
		}
	}
	return bytes.NewReader(seal(out)), nil
}

// errNotHere: the entries that were asked for follow another history.
var errNotHere = fmt.Errorf("%w: the journals do not agree on the entry before them", ErrGone)

// entriesAfter is the request for the entries behind a position.
func entriesAfter(at consensus.Position) string {
	return fmt.Sprintf("%s%d&chain=%d", entriesRequest, at.Index, at.Chain)
}

// entries reads from the journal what copyEntries returns. chain, if not empty, is that of the
// entry with the index.
func (s *storage) entries(index uint64, chain string) (io.WriterTo, error) {
	out := []byte(tailMagic)
	last := s.journal.Last()
	if index == last.Index && chain != "" && chain != fmt.Sprint(last.Chain) {
		return nil, errNotHere
	}
	if index >= last.Index {
		return bytes.NewReader(seal(out)), nil
	}
	answer, err := s.copyRecords(out, index, s.r.cfg.pieceBytes(), func(out []byte, e *journal.Record) []byte {
		out = e.After.AppendTo(out)
		out = binary.LittleEndian.AppendUint32(out, uint32(len(e.Payload)))
		return append(out, e.Payload...)
	})
	if errors.As(err, new(*journal.Damage)) && !planted.Bug("damage before a snapshot stops a recovery") {
		return nil, fmt.Errorf("%w: %w", ErrGone, err) // a snapshot may be behind the damage
	}
	return answer, err
}

// records reads from the journal what another member needs to repair its own. This journal may be
// damaged too, at other records. The answer ends with the record that reaches so many bytes.
func (s *storage) records(after uint64, enough int) (io.WriterTo, error) {
	if s.opened.Load() {
		answer, err := s.copyRecords([]byte(recordsMagic), after, enough, appendRecord)
		if !errors.As(err, new(*journal.Damage)) {
			return answer, err
		}
	} else if planted.Bug("no records before the journal is open") {
		return nil, s.errLoading()
	}
	out := []byte(recordsMagic)
	err := journal.Salvage(s.dir, s.options, after, func(e journal.Record) bool {
		after++
		if e.After.Index != after {
			return false
		}
		out = appendRecord(out, &e)
		return len(out)-len(recordsMagic) < enough
	})
	return bytes.NewReader(seal(out)), err
}

// copyRecords appends records until they have enough bytes.
func (s *storage) copyRecords(out []byte, after uint64, enough int,
	add func([]byte, *journal.Record) []byte) (io.WriterTo, error) {
	records, err := s.journal.Read(after)
	if errors.Is(err, journal.ErrPruned) {
		return nil, ErrGone
	}
	if err != nil {
		return nil, err
	}
	defer records.Close()
	for begun := len(out); len(out)-begun < enough; {
		e, err := records.Next()
		if err == io.EOF || err != nil && len(out) > begun {
			break
		}
		if err != nil {
			return nil, err
		}
		out = add(out, &e)
	}
	return bytes.NewReader(seal(out)), nil
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// seal appends the checksum.
func seal(b []byte) []byte { return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b, castagnoli)) }

// unseal checks an answer and returns its entries.
func unseal(b []byte, magic string) ([]byte, error) {
	if len(b) < len(magic)+crc32.Size || string(b[:len(magic)]) != magic {
		return nil, errVersion
	}
	body, sum := b[:len(b)-crc32.Size], binary.LittleEndian.Uint32(b[len(b)-crc32.Size:])
	if crc32.Checksum(body, castagnoli) != sum {
		return nil, errDamaged
	}
	return body[len(magic):], nil
}

// nextEntry splits off the first entry. It must follow at: the next index, and the chain over all
// payloads so far.
func nextEntry(b []byte, at consensus.Position) (after consensus.Position, payload, rest []byte, err error) {
	after, rest, ok := consensus.DecodePosition(b)
	if !ok || len(rest) < 4 || uint64(len(rest)-4) < uint64(binary.LittleEndian.Uint32(rest)) {
		return at, nil, nil, errDamaged
	}
	n := binary.LittleEndian.Uint32(rest)
	payload, rest = rest[4:4+n], rest[4+n:]
	if !follows(at, after, payload) {
		return at, nil, nil, fmt.Errorf("entry %d does not follow entry %d", after.Index, at.Index)
	}
	return after, payload, rest, nil
}

func follows(at, after consensus.Position, payload []byte) bool {
	if planted.Bug("kept entries have a gap") {
		return after.Index > at.Index
	}
	return after.Index == at.Index+1 && after.Offset > at.Offset && after.Chain == crc32.Update(at.Chain, castagnoli, payload)
}
