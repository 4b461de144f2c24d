package reports

import (
	"encoding/binary"
	"fmt"
	"io"
	"slices"

	"exchange/book"
)

// Reports are transferred to a returning replica in this little-endian format:
//
//	u32 number of sessions
//	for each session: u64 first sequence number, u64 count, that many encoded events
//
// The first sequence number has the bit startsAnew set if the receiver must discard its own reports
// of the session. The log of trades follows in the same form as a session, unless it is empty.

const (
	startsAnew = 1 << 63
	// bytesAtOnce is how many bytes Export.Encode collects before each write.
	bytesAtOnce = 1 << 16
)

// LastReport identifies a session's newest report by its sequence number, and by the index of the
// command that caused it. Both are 0 if the session has no report.
type LastReport struct{ Number, Command uint64 }

// An Export refers to the reports that a store held at one moment, without copying them. It has one
// element for each session, indexed by Place.
type Export []exported

type exported struct {
	// first and last are the sequence numbers of the range to send. The range is empty if first is
	// greater than last.
	first, last uint64
	// anew is true if these reports do not continue the receiver's reports, and so replace them.
	anew bool
	dir  *directory
	of   *sessionReports
}

// Has returns the newest report of each session, indexed by Place. Another replica passes this list
// to Export, to send only the later reports.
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

// Export selects the reports to send to another replica. For each session, it skips the reports
// that the receiver already has, if the receiver's newest report matches this store's. Only the
// store's writer may call it.
func (s *Store) Export(has []LastReport) (all Export) {
	for place, r := range *s.sessions.Load() {
		x := exported{last: r.last.Load(), dir: r.state.Load(), of: r, anew: true}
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

// Within shortens the export to a total of at most room reports. It fills that total session by
// session, each with its oldest reports first.
func (all Export) Within(room uint64) Export {
	for i := range all {
		x := &all[i]
		x.last = min(x.last, x.first+room-1)
		room -= x.count()
	}
	return all
}

// count returns the number of reports in the exported range.
func (x *exported) count() uint64 {
	if x.last < x.first || len(x.dir.chunks) == 0 {
		return 0
	}
	return x.last - x.first + 1
}

// The method at returns the report with the given sequence number, which must be in the directory.
func (d *directory) at(number uint64) (e book.Event) {
	at := number - d.first
	d.chunks[at/chunkLen].get(at%chunkLen, &e)
	return e
}

// Encode writes the exported reports to out, in the format that Store.Load reads.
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

// Load adds the reports that Export.Encode has written to the store. It discards the reports that
// were packed and not shown.
func (s *Store) Load(rest []byte) error {
	if len(rest) < 4 {
		return io.ErrUnexpectedEOF
	}
	sessions := binary.LittleEndian.Uint32(rest)
	rest = rest[4:]
	for place := range *s.sessions.Load() {
		s.forgetHidden(SessionAt(place))
	}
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
			s.forgetHidden(uint16(session))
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
