package reports

import (
	"encoding/binary"
	"fmt"
	"io"
	"slices"

	"exchange/book"
)

// The reports on their way to a replica that comes back, little endian:
//
//	u32 sessions; for each: u64 first number, with startsAnew if what the other has is not continued, u64 count, count encoded events
//
// The log of trades follows in the same form, unless it is empty, as it is under older rules.

const (
	startsAnew = 1 << 63
	// bytesAtOnce is how many bytes are written at a time.
	bytesAtOnce = 1 << 16
)

// LastReport is the number of a session's last report, and of the command that it follows from; 0:
// there is none.
type LastReport struct{ Number, Command uint64 }

// Export refers to what a store held at one moment, by Place.
type Export []exported

type exported struct {
	first, last uint64 // first above last: none
	anew        bool   // they do not continue what the other has
	dir         *directory
}

// Has tells what is stored, by Place, for who asks for the rest.
func (s *Store) Has() (all []LastReport) {
	for _, r := range *s.sessions.Load() {
		l := LastReport{Number: r.last.Load()}
		if l.Number > 0 {
			l.Command = r.state.Load().at(l.Number).Index
		}
		all = append(all, l)
	}
	return all
}

// Export refers to what is stored now, from behind what the other replica has where that is the
// same. The writer's.
func (s *Store) Export(has []LastReport) (all Export) {
	for place, r := range *s.sessions.Load() {
		x := exported{last: r.last.Load(), dir: r.state.Load(), anew: true}
		x.first = x.dir.first
		r.shared = x.last
		if place < len(has) && has[place].Number >= x.first && has[place].Number <= x.last {
			if e := x.dir.at(has[place].Number); e.Index == has[place].Command {
				x.first, x.anew = has[place].Number+1, false
			}
		}
		all = append(all, x)
	}
	return all
}

// Within leaves the oldest of each session, so many together.
func (all Export) Within(room uint64) Export {
	for i := range all {
		x := &all[i]
		x.last = min(x.last, x.first+room-1)
		room -= x.count()
	}
	return all
}

// count is how many reports it holds.
func (x *exported) count() uint64 {
	if x.last < x.first || len(x.dir.chunks) == 0 {
		return 0
	}
	return x.last - x.first + 1
}

// at gives a stored event.
func (d *directory) at(number uint64) (e book.Event) {
	at := number - d.first
	d.chunks[at/chunkLen].get(at%chunkLen, &e)
	return e
}

// Encode carries the reports out.
func (all Export) Encode(out io.Writer) error {
	sessions := all[min(len(all), 1):]
	b := binary.LittleEndian.AppendUint32(make([]byte, 0, bytesAtOnce+book.MaxEventLen), uint32(len(sessions)))
	if len(all) > 0 && (all[0].dir.first > 1 || len(all[0].dir.chunks) > 0) {
		sessions = slices.Concat(sessions, all[:1])
	}
	for _, r := range sessions {
		first, count := r.first, r.count()
		if r.anew {
			first |= startsAnew
		}
		b = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(b, first), count)
		for number := r.first; count > 0 && number <= r.last; number++ {
			e := r.dir.at(number)
			b = e.AppendTo(b)
			if len(b) < bytesAtOnce {
				continue
			}
			if _, err := out.Write(b); err != nil {
				return err
			}
			b = b[:0]
		}
	}
	_, err := out.Write(b)
	return err
}

// Load takes in what Encode wrote.
func (s *Store) Load(rest []byte) error {
	if len(rest) < 4 {
		return io.ErrUnexpectedEOF
	}
	sessions := binary.LittleEndian.Uint32(rest)
	rest = rest[4:]
	var e book.Event
	for session := range sessions + 1 {
		if session == sessions {
			session = uint32(book.TradeLog)
			if len(rest) == 0 {
				break
			}
		}
		if len(rest) < 16 || sessions > MaxSessions {
			return io.ErrUnexpectedEOF
		}
		first, count := binary.LittleEndian.Uint64(rest), binary.LittleEndian.Uint64(rest[8:])
		rest = rest[16:]
		next := first &^ startsAnew
		if first != next {
			s.Restart(uint16(session), next)
		} else if have, _ := s.Last(uint16(session)); count > 0 && have+1 != next {
			return fmt.Errorf("reports of session %d from %d do not follow %d", session, next, have)
		}
		for ; count > 0; count-- {
			n, err := book.DecodeEvent(rest, &e)
			if err != nil {
				return err
			}
			if uint32(e.Session) != session || e.OutSeq != next {
				return fmt.Errorf("found report %d of session %d instead of report %d of session %d", e.OutSeq,
					e.Session, next, session)
			}
			s.Append(&e)
			next++
			rest = rest[n:]
		}
	}
	if len(rest) != 0 {
		return fmt.Errorf("%d bytes too long", len(rest))
	}
	return nil
}
