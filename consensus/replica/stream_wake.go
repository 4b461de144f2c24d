package replica

import (
	"sync/atomic"
	"time"

	"exchange/consensus/replica/thread"
	"exchange/rdmaio"
)

// A record waits for no nap. The member's WRITE wakes the leader. When the entry with the record is
// decided, the leader pushes the commit offset to that member, and wakes it by a WRITE of
// wordPushed. Other members learn of the entry as of any other.

// waking is how a WRITE to the memory of streams wakes the loop.
type waking uint8

const (
	wakingNone     waking = iota // it does not: a loop that expects a WRITE sleeps for streamNap
	wakingByBell                 // rdmaio.Ringer
	wakingByNotice               // rdmaio.Notifier
)

const (
	streamNap = 50 * time.Microsecond
	// streamNapsFor is how long after the last record a loop sleeps that short, ns.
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

// proposed notes the index of the entry that has the records which were taken.
func (s *Streams) proposed(index uint64) {
	t := &s.all
	for i := range t.sources {
		m := &t.sources[i]
		if m.taken && m.id != s.local() {
			if m.pushed >= m.awaits {
				m.pushed = index - 1
			}
			m.awaits, t.owes = index, true
		}
		m.taken = false
	}
}

// push notifies members of decisions that they wait for. It runs before the leader applies them.
func (s *Streams) push() {
	t := &s.all
	if !t.owes || s.rings == nil {
		return
	}
	t.owes = false
	decided := s.r.node.Decided().Index
	for i := range t.sources {
		m := &t.sources[i]
		if m.pushed < m.awaits && m.pushed < decided {
			// After a failure the member gets the decision like any other follower.
			if l := s.rings.links[m.id]; l != nil && s.r.node.PushCommit(m.id) {
				s.rings.postWords(l, controlAt(s.local(), wordPushed), decided)
			}
			m.pushed = decided
		}
		t.owes = t.owes || m.pushed < m.awaits
	}
	s.rings.complete()
}

// sum changes when a member writes a control word. If two changes cancel out, a nap is the price.
func (g *rings) sum() (sum uint64) {
	for _, l := range g.peers {
		sum += g.control(l.id, wordWish)<<32 + g.control(l.id, wordEnd) + g.control(l.id, wordPushed)
	}
	return sum
}

// beginTurn notes which WRITEs this turn is going to see. A new one counts as work, so that the
// loop polls for a moment: it may have overtaken the record or the commit offset that it announces.
func (s *Streams) beginTurn() {
	if s.rings == nil {
		return
	}
	if sum := s.rings.sum(); sum != s.seen {
		s.seen, s.worked, s.activeAt = sum, true, s.r.now
	}
}

// active tells whether this replica's clients have just sent a record, or are getting its answer.
func (s *Streams) active(now int64) bool { return s.own.open && now-s.activeAt < SpinFor }

// expectsWrite tells whether a client may be waiting for this loop to see a WRITE.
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

// sleep is Parker.Sleep, which a WRITE that the loop expects ends too.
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
	case g.sum() != s.seen: // it has come during the turn
		park.Cancel()
	case g.waking == wakingByBell:
		park.SleepOn(bell, Now()+int64(nap))
	case g.waking == wakingByNotice || s.r.now-s.activeAt > streamNapsFor:
		park.Sleep(nap)
	default:
		park.Sleep(min(nap, streamNap))
	}
}
