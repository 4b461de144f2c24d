package replica

import (
	"cmp"
	"fmt"
	"time"

	"exchange/internal/planted"
)

// sender is a member's own stream.
//
// Invariant: kept <= end <= kept + the ring's size. Both are 0 unless the stream is open.
type sender struct {
	wish    wish
	open    bool
	kept    uint64 // offset of the first record that is not applied here
	sealed  uint64 // the records before this offset have their CRC, or are freed
	end     uint64
	scratch []byte // for one record

	unserved  int64  // for how long this replica could not have answered
	undecided int64  // for how long its oldest record has waited for a decision
	decided   uint64 // index, when that was last looked at
	sinceBeat int64  // time since beats last rose
	beats     uint32
}

// Open tells whether this replica has a stream: between StreamOpened and StreamClosed.
func (s *Streams) Open() bool { return s.own.open }

// Room is the length of the longest record that Send takes now. It is 0 while the stream is not
// open or its ring is full, and grows when records are applied.
func (s *Streams) Room() int {
	o := &s.own
	if !o.open {
		return 0
	}
	free := len(s.rings.own) - int(o.end-o.kept) - recordHeader
	return max(min(free, MaxRecord, s.r.node.MaxPayload()/2), 0)
}

// Untaken is how many bytes of this replica's stream the leader has not taken, as far as this
// replica knows. A follower learns of a record only when it is applied.
func (s *Streams) Untaken() int {
	o, taken := &s.own, s.own.kept
	for i := 0; taken < o.end && s.all.proposing && i < len(s.all.sources); i++ {
		if m := &s.all.sources[i]; m.id == s.local() && m.at.Number == o.wish.number() {
			taken = max(taken, m.at.Offset)
		}
	}
	return int(o.end - min(taken, o.end))
}

// Send appends a copy of the record to this replica's stream. false: the record is empty, or longer
// than Room.
func (s *Streams) Send(record []byte) bool {
	if len(record) == 0 || len(record) > s.Room() {
		return false
	}
	o := &s.own
	s.rings.own.put(o.end, record)
	o.end += recordSize(len(record))
	s.worked, s.activeAt = true, s.r.now
	return true
}

// followOwn asks for a stream or for its end, opens it, and frees what is applied.
func (s *Streams) followOwn(wanted bool) (worked bool) {
	o, at := &s.own, s.app.Stream(s.r.cfg.ID)
	number := o.wish.number()
	begun := at.Open && at.Number == number
	switch {
	case !wanted:
		worked = s.close("this replica takes no more commands")
		if at.Open { // it may be that of an earlier start
			s.wishFor(wishClosed(max(number, at.Number)))
		}
		return worked
	case o.open && begun:
		s.free(at.Offset)
	case o.open:
		return s.close("the leader has ended the stream of this replica")
	case o.wish.open() && begun:
		if o.scratch == nil {
			o.scratch = make([]byte, checkedBytes+MaxRecord)
		}
		o.open, o.unserved, o.undecided = true, 0, 0
		s.app.StreamOpened()
		return true
	case !o.wish.open() || at.Number >= number:
		s.wishFor(wishOpen(max(s.r.start.number<<incarnationShift, number+1, at.Number+1)))
	}
	return false
}

func (s *Streams) wishFor(w wish) { s.own.wish, s.worked = w, s.worked || w != s.own.wish }

// free gives up the records before an offset.
func (s *Streams) free(applied uint64) {
	o := &s.own
	if applied > o.end {
		panic(fmt.Sprintf("stream %d is applied up to offset %d, and ends at %d", o.wish.number(), applied, o.end))
	}
	if applied > o.kept {
		o.kept, s.activeAt = applied, s.r.now
		o.undecided, o.unserved = 0, 0
	}
}

// close gives up the own stream, or the wish for one. It tells whether a stream was open.
func (s *Streams) close(reason string) bool {
	o := &s.own
	s.wishFor(wishClosed(o.wish.number()))
	if !o.open {
		return false
	}
	o.open, o.kept, o.sealed, o.end = false, 0, 0, 0
	s.app.StreamClosed(reason)
	return true
}

// watchOwn closes the stream of a replica that cannot answer, so that its clients move on: it has
// no leader, its leader's decisions do not arrive, its records are not decided, or its journal
// takes no entry. Decisions alone prove nothing: they arrive also if only the way to the leader is
// cut.
func (s *Streams) watchOwn(passed int64) {
	o, limit := &s.own, int64(cmp.Or(s.r.cfg.Leaderless, defaultLeaderless))
	led, behind := s.r.node.Led()
	decided, stuck := s.r.node.Decided().Index, s.r.gate.fullAt != 0
	passed = min(passed, limit/timeoutParts)
	o.unserved += passed
	if !stuck && led && (!behind || decided != o.decided) {
		o.unserved = 0
	}
	if o.kept == o.end {
		o.undecided = 0
	} else if s.r.applied.Index >= decided { // otherwise the record may be decided, and not applied
		o.undecided += passed
	}
	if planted.Bug("any decision shows that the leader is reached") && decided != o.decided {
		o.unserved, o.undecided = 0, 0
	}
	o.decided = decided
	switch {
	case !o.open || max(o.unserved, o.undecided) < limit:
	case stuck:
		s.close(fmt.Sprintf("this replica has had no room in its journal for %v", time.Duration(limit)))
	case led && !behind:
		s.close(fmt.Sprintf("the leader has committed no command of this replica for %v", time.Duration(limit)))
	default:
		s.close(fmt.Sprintf("this replica has had no leader for %v", time.Duration(limit)))
	}
}

// write brings the copy of the own stream at a member up to date: first the records, then the
// control words.
//
// A freed record may be overwritten while a WRITE of it is still under way. That WRITE then places
// bytes which a later one places again, or which nobody reads.
func (s *Streams) write(l *streamLink) {
	o, g, c := &s.own, s.rings, &l.copy
	if o.wish == 0 || !l.ready() || c.wish == o.wish && c.end == o.end {
		return
	}
	if c.wish != o.wish {
		c.sent = 0
	}
	for o.sealed = max(o.sealed, o.kept); o.sealed < o.end; {
		o.sealed = g.own.seal(o.wish.number(), o.sealed, o.scratch)
	}
	for c.sent = max(c.sent, o.kept); c.sent < o.end; {
		at, piece := g.own.piece(c.sent, o.end)
		if !g.post(l, g.ringAt(s.local())+at, piece) {
			return
		}
		c.sent += uint64(len(piece))
	}
	if g.postWords(l, controlAt(s.local(), wordWish), uint64(o.wish), o.end) {
		c.wish, c.end = o.wish, o.end
	}
	if planted.Bug("record freed when it is written") {
		o.kept = c.sent
	}
}
