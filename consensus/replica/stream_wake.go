package replica

import (
	"sync/atomic"
	"time"

	"exchange/consensus/replica/thread"
	"exchange/rdmaio"
)

// A record should not wait until a sleeping loop wakes up by itself. So a member's WRITE wakes the
// leader. When the entry with the record is committed, the leader pushes the commit offset to that
// member, and wakes the member with a WRITE of wordPushed. The other members learn of the commit in
// the usual way.

// waking is the way in which a WRITE to the memory for streams wakes the loop.
type waking uint8

const (
	wakingNone     waking = iota // WRITEs wake nobody, so the loop polls every streamNap
	wakingByBell                 // the writer wakes the loop through rdmaio.Ringer
	wakingByNotice               // the transport wakes the loop through rdmaio.Notifier
)

const (
	streamNap = 50 * time.Microsecond
	// streamNapsFor is for how many ns after the last stream activity a loop keeps its sleeps as
	// short as streamNap.
	streamNapsFor = int64(time.Second)
)

func (g *rings) findWaking(r *Replica) {
	if n, ok := r.provider.(rdmaio.Notifier); ok {
		g.waking = wakingByNotice
		n.NotifyWrites(streamPD, r.park.Wake)
	} else if len(g.peers) > 0 && g.peers[0].ringer != nil && thread.HasBells() {
		g.waking = wakingByBell
	}
}

// proposed records that the records just taken are in the entry with this index, so that push
// notifies their members of its commit.
func (s *Streams) proposed(index uint64) {
	t := &s.all
	for i := range t.sources {
		m := &t.sources[i]
		if m.taken && m.id != s.local() {
			if m.pushed >= m.awaits {
				m.pushed = index - 1
			}
			m.awaits, t.pushDue = index, true
		}
		m.taken = false
	}
}

// push notifies members when entries with their records are committed. It runs before the leader
// applies those entries.
func (s *Streams) push() {
	t := &s.all
	if !t.pushDue || s.rings == nil {
		return
	}
	t.pushDue = false
	decided := s.r.node.Decided().Index
	for i := range t.sources {
		m := &t.sources[i]
		if m.pushed < m.awaits && m.pushed < decided {
			// If this fails, the member learns of the commit like any other follower.
			if l := s.rings.links[m.id]; l != nil && s.r.node.PushCommit(m.id) {
				s.rings.postWords(l, controlAt(s.local(), wordPushed), decided)
			}
			m.pushed = decided
		}
		t.pushDue = t.pushDue || m.pushed < m.awaits
	}
	s.rings.complete()
}

// sum returns a value that changes when a member writes its wish, its end or a pushed commit. If
// two changes cancel each other out, the loop only notices them one sleep later.
func (g *rings) sum() (sum uint64) {
	for _, l := range g.peers {
		sum += g.control(l.id, wordWish)<<32 + g.control(l.id, wordEnd) + g.control(l.id, wordPushed)
	}
	return sum
}

// beginTurn records the control words that this turn sees. A change counts as work, so that the
// loop keeps polling for a moment. The reason is that a control word may arrive before the record
// or the commit offset that it announces.
func (s *Streams) beginTurn() {
	if s.rings == nil {
		return
	}
	if sum := s.rings.sum(); sum != s.seen {
		s.seen, s.worked, s.activeAt = sum, true, s.r.now
	}
}

// active reports whether this replica has an open stream, and there was stream activity within the
// last SpinFor ns.
func (s *Streams) active(now int64) bool { return s.own.open && now-s.activeAt < SpinFor }

// expectsWrite reports whether a client may be waiting for this loop to notice a WRITE. A follower
// waits for the commit of its own records, and a leader for other members' records.
func (s *Streams) expectsWrite() bool {
	if !s.r.lead.current {
		return s.own.kept < s.own.end
	}
	for i := range s.all.sources {
		if m := &s.all.sources[i]; m.at.Open && m.id != s.local() {
			return true
		}
	}
	return false
}

// sleep sleeps like Parker.Sleep. If the loop expects a WRITE, that WRITE also ends the sleep, or
// the sleep is kept short.
func (s *Streams) sleep(nap time.Duration) {
	g, park := s.rings, &s.r.park
	if g == nil || !s.expectsWrite() {
		park.Sleep(nap)
		return
	}
	bell := g.word(wordBell)
	if g.waking == wakingByBell {
		atomic.StoreUint64(bell, 1)
		defer atomic.StoreUint64(bell, 0)
	}
	switch {
	case g.sum() != s.seen: // a WRITE has arrived during this turn
		park.Cancel()
	case g.waking == wakingByBell:
		park.SleepOn(bell, Now()+int64(nap))
	case g.waking == wakingByNotice || s.r.now-s.activeAt > streamNapsFor:
		park.Sleep(nap)
	default:
		park.Sleep(min(nap, streamNap))
	}
}
