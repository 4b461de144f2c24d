package epoch

import (
	"slices"

	"exchange/consensus"
	"exchange/internal/planted"
)

// When a majority of the voters is lost, an operator may name other members as the voters:
//
//  1. Each member that is left gets the order (TakeOver), and leaves its epoch.
//  2. All of them promise. The base is the end of the longest journal.
//  3. A majority of the new voters accepts, and a new history begins.
//
// No old voter has to take part, so the old voters may still run. Therefore a takeover comes before
// every other order of epochs: a member that learns of a later one leaves its epoch, even a running
// one, and gives up its entries behind the base (consensus/model/takeover.pml).

// TakeOver says how an operator last replaced the voters. The zero value: none ever did.
type TakeOver struct {
	// At is the Origin.History that it began, and Base the base of its first epoch.
	At   uint64             `json:"at"`
	Base consensus.Position `json:"base"`
	// Voters count until the next change of members, under the List.Version List.
	Voters consensus.Seats `json:"voters"`
	List   uint64          `json:"list"`
	// Earlier has the takeovers before this one, the newest first, for members that missed them.
	Earlier [keptTakeOvers - 1]Fork `json:"earlier,omitzero"`
}

// Claim says what a member's takeover may do to the history before it.
type Claim uint8

const (
	// Ordered means that the takeover has not stopped since the operator's command. It ends the
	// earlier history even if that runs. An earlier program always says so.
	Ordered Claim = iota
	// Lapsed means that it has stopped since. It ends only a history that does not run.
	Lapsed
	// GivenUp means that the earlier history has removed its voters. It ends nothing.
	GivenUp
)

// keptTakeOvers is how many takeovers an epoch names. Every message has them.
const keptTakeOvers = 8

// Fork is where a takeover has left the history before it. The zero value: there is none.
type Fork struct {
	At   uint64             `json:"at,omitempty"`
	Base consensus.Position `json:"base,omitzero"`
}

// forks returns this takeover and the earlier ones, the newest first.
func (t TakeOver) forks() (all [keptTakeOvers]Fork) {
	all[0] = Fork{t.At, t.Base}
	copy(all[1:], t.Earlier[:])
	return all
}

// leaves returns where t's history leaves that of an earlier takeover: at the lowest base of the
// takeovers that only one of them has. At is that of the first takeover that only t has.
func (t TakeOver) leaves(earlier TakeOver) Fork {
	theirs, own := t.forks(), earlier.forks()
	known := max(theirs[keptTakeOvers-1].At, own[keptTakeOvers-1].At, 1) // both lists go back so far
	first := theirs[0]
	for _, f := range slices.Concat(theirs[:], own[:]) {
		missed := !slices.Contains(own[:], f)
		if f.At < known || !missed && slices.Contains(theirs[:], f) {
			continue
		}
		if missed {
			first.At = min(first.At, f.At)
		}
		if f.Base.Index < first.Base.Index {
			first.Base = f.Base
		}
	}
	return first
}

// TakeOver orders that the voters continue from the longest journal of the survivors. The host has
// called SetPeers. The order ends when an epoch begins, when the cluster is seen to live, when a
// majority of the old voters answers, and after two minutes.
func (m *Member) TakeOver(voters, survivors consensus.Seats) {
	m.Continue()
	m.order.voters, m.order.survivors, m.chosen = voters, survivors|voters, nil
	m.order.earlier = map[int]bool{}
	for id, p := range m.peers {
		m.order.earlier[id] = true
		m.order.seen[id] = m.order.seen[id] && !p.Lives // the operator has not seen it live
	}
}

// orderWaits tells whether a member that answered just before the order of a takeover has neither
// answered again nor fallen silent. Until then this member takes no part in any attempt.
func (m *Member) orderWaits() bool {
	for id, p := range m.peers {
		if m.order != nil && m.order.earlier[id] && m.tick-p.at <= fresh {
			return true
		}
	}
	return false
}

// Withdraw ends an order of TakeOver. Only a member with the order completes a takeover, so one
// that has not begun when all orders have ended never does, whatever the members have accepted.
func (m *Member) Withdraw() {
	if m.takesOver() {
		m.order, m.ballot, m.chosen = nil, 0, nil
	}
}

// takesOver tells whether an order of TakeOver is in force.
func (m *Member) takesOver() bool { return m.order != nil && m.order.voters != 0 }

// oldVotersAnswer tells whether the voters could continue without a takeover. A majority that needs
// an operator anyway does not end the order if all its journals are among those that are compared.
func (m *Member) oldVotersAnswer() bool {
	voters, answering := m.presentVoters(), m.answering()
	compared := voters&idsOf(answering)&^m.order.survivors == 0
	return majorityOf(voters, idsOf(answering)) && (!compared || m.lossless(m.valid(answering))) &&
		!planted.Bug("a takeover beside a majority")
}

// longest returns the member whose journal goes furthest. An old copy is better than nothing.
func longest(members map[int]Message) (furthest Info) {
	for _, m := range members {
		if i := m.Info; i.Last.Index > 0 && (i.Counts && !furthest.Counts || i.Counts == furthest.Counts && i.ahead(&furthest)) {
			furthest = i
		}
	}
	return furthest
}

// survived tells whether the promises are enough for the takeover.
func (m *Member) survived(promises map[int]Message) bool {
	return m.order.survivors&^idsOf(promises) == 0 && longest(promises).Last.Index > 0
}

// chooseTakeOver is choose for a takeover. No accepted value binds: if its epoch has begun
// somewhere, this one is the later takeover.
func (m *Member) chooseTakeOver(promises map[int]Message) *Epoch {
	next, from := m.record.Begun, longest(promises)
	next.Number, next.Base, next.History = next.Number+1, from.Last, m.nextHistory(promises)
	next.TakeOver = TakeOver{At: next.History, Base: next.Base, Voters: m.order.voters, List: from.List + 1}
	before := m.record.Begun.TakeOver.forks()
	copy(next.TakeOver.Earlier[:], before[:])
	m.acceptors = [2]consensus.Seats{m.order.voters, m.order.voters}
	return &next
}

// meetTakeOver learns of the sender's takeover, if that is a later one. It returns false if the
// sender has missed this member's, so that nothing else in its message counts.
func (m *Member) meetTakeOver(in *Message) bool {
	own, theirs := m.record.Begun, in.Info.Begun
	switch {
	case own.Number == 0 || theirs.Number == 0 || theirs.another(own.Origin):
	case theirs.TakeOver.At > own.TakeOver.At && !m.ignoresTakeOver():
		m.learn(theirs)
		m.lives, m.overtaken = false, m.runs
	case theirs.TakeOver.At < own.TakeOver.At:
		if in.Kind != Tell {
			m.send(Message{Kind: Tell, To: in.From})
		}
		return false
	}
	return true
}

// SetNewestList notes the newest list that any member has shown. A replica may learn of a takeover
// from that list first.
func (m *Member) SetNewestList(l List) { m.newest = l }

// missedTakeOver tells whether a takeover has ended this member's epoch, and the member has yet to
// learn the next one.
func (m *Member) missedTakeOver() bool {
	begun := m.record.Begun
	return m.newest.Holds(begun) && m.newest.TookOver > begun.TakeOver.At && !m.takesOver() && !m.ignoresTakeOver()
}

func (m *Member) ignoresTakeOver() bool {
	return planted.Bug("a living cluster ignores a takeover") && m.lives
}

// Yielded says that the journal has no entries of the old voters after the base of Record.Yields.
func (m *Member) Yielded() {
	if m.record.Yields != nil {
		m.record.Yields, m.save = nil, true
	}
}

// yieldTo notes what the journal loses by a later takeover. It may still have to yield to another.
func (r *Record) yieldTo(t TakeOver) {
	if fork := t.leaves(r.Begun.TakeOver); r.Yields == nil || fork.Base.Index < r.Yields.Base.Index {
		r.Yields = &fork
	}
}
