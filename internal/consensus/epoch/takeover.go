package epoch

import (
	"slices"

	"exchange/consensus"
)

// When a majority of the voters is lost, an operator may name other members as the voters. That is
// called a takeover:
//
//  1. Each surviving member gets the operator's request (Member.TakeOver), and leaves its epoch.
//  2. All survivors promise. The next epoch's log will begin at the end of the longest journal,
//     which is called its base.
//  3. A majority of the new voters accepts, and a new history begins.
//
// No old voter has to take part, so the old voters may still be running. Therefore epochs are
// compared by their last takeover first. A member that learns of a later takeover leaves its epoch,
// even if that epoch has a leader and a majority. It gives up its entries after the takeover's base
// (consensus/model/takeover.pml).

// TakeOver describes how an operator last replaced the voters. The zero value means that there has
// been no takeover.
type TakeOver struct {
	// At is the time that identifies the takeover. It equals Origin.History in the epoch that the
	// takeover began. Base is the log position at which that epoch began.
	At   uint64             `json:"at"`
	Base consensus.Position `json:"base"`
	// Voters are the new voters, which apply until the next change of members. The field List is
	// the version of the list of members that has these voters (List.Version).
	Voters consensus.Seats `json:"voters"`
	List   uint64          `json:"list"`
	// Earlier lists the previous takeovers, newest first, for members that have missed them.
	Earlier [keptTakeOvers - 1]Fork `json:"earlier,omitzero"`
}

// Claim matters when a takeover has split a cluster into two rival groups. It says in which cases
// the group that took over makes the old group stop.
type Claim uint8

const (
	// Ordered means that the group which took over has run without an outage since the operator's
	// command. The old group must then stop, even if it is running.
	Ordered Claim = iota
	// Lapsed means that the group which took over has had an outage since the operator's command.
	// The takeover then prevails only if the old group is not running.
	Lapsed
	// GivenUp means that the old group has removed the takeover's voters from its members. The
	// takeover then does not stop the old group.
	GivenUp
)

// keptTakeOvers is how many takeovers an epoch remembers. Every message carries all of them.
const keptTakeOvers = 8

// Fork is the point at which a takeover branched off from the previous log. At and Base are as in
// TakeOver. The zero value means that there is no such takeover.
type Fork struct {
	At   uint64             `json:"at,omitempty"`
	Base consensus.Position `json:"base,omitzero"`
}

// forks returns this takeover and the earlier ones, newest first.
func (t TakeOver) forks() (all [keptTakeOvers]Fork) {
	all[0] = Fork{t.At, t.Base}
	copy(all[1:], t.Earlier[:])
	return all
}

// forkFrom returns the point at which two logs diverge: the log that followed the takeover t, and
// the log that followed an earlier takeover. The result's Base is the lowest Base among the
// takeovers that only one of the two logs has seen. The result's At is the time of the oldest
// takeover that only t's log has seen.
func (t TakeOver) forkFrom(earlier TakeOver) Fork {
	theirs, own := t.forks(), earlier.forks()
	// Each list has only the newest keptTakeOvers takeovers. Compare only those from the time known
	// on, because an older takeover may have dropped out of one list.
	known := max(theirs[keptTakeOvers-1].At, own[keptTakeOvers-1].At, 1)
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

// TakeOver passes an operator's request to the member: the given voters are to continue from the
// longest journal among the survivors. The caller must have called SetPeers.
//
// The request ends when an epoch begins, or when the cluster turns out to have a leader and a
// majority. Until the next epoch's starting point is chosen, it also ends after two minutes, or if
// the takeover proves unnecessary or unsafe, as when a majority of the old voters answers.
func (m *Member) TakeOver(voters, survivors consensus.Seats) {
	m.Continue()
	m.request.voters, m.request.survivors = voters, survivors|voters
	m.chosen = nil
	m.request.earlier = map[int]bool{}
	for id, p := range m.peers {
		m.request.earlier[id] = true
		// A peer that the operator has overlooked may end the request if its journal is longer.
		// Treat a peer as overlooked if it last saw a leader and a majority, because the operator
		// believes that the majority is lost.
		m.request.seen[id] = m.request.seen[id] && !p.Lives
	}
}

// requestWaits reports whether a takeover request must wait to learn if a peer is still running.
// That is so if the peer answered shortly before the request, but not since. The wait ends when the
// peer answers again or times out. Until then, this member takes no part in any ballot.
func (m *Member) requestWaits() bool {
	for id, p := range m.peers {
		if m.request != nil && m.request.earlier[id] && m.tick-p.at <= fresh {
			return true
		}
	}
	return false
}

// Withdraw cancels the operator's request that TakeOver passed to this member. A takeover can be
// completed only by a member that still has the request. So once no member has it, a takeover that
// has not begun never will, even if members have already accepted it.
func (m *Member) Withdraw() {
	if m.takesOver() {
		m.request, m.ballot, m.chosen = nil, 0, nil
	}
}

// takesOver reports whether this member has a pending request from TakeOver.
func (m *Member) takesOver() bool { return m.request != nil && m.request.voters != 0 }

// oldVotersAnswer reports whether the request for a takeover must end because a majority of the old
// voters answers. The request stays if that majority could not continue without an operator anyway,
// and all its members are among the takeover's survivors.
func (m *Member) oldVotersAnswer() bool {
	voters, answering := m.presentVoters(), m.answering()
	compared := voters&idsOf(answering)&^m.request.survivors == 0
	return majorityOf(voters, idsOf(answering)) && (!compared || m.lossless(m.valid(answering)))
}

// longest returns the Info of the member with the longest journal. It prefers journals that are
// part of the cluster's current history (Info.Counts), but falls back to an old copy.
func longest(members map[int]Message) (furthest Info) {
	for _, m := range members {
		i := m.Info
		better := i.Counts && !furthest.Counts || i.Counts == furthest.Counts && i.ahead(&furthest)
		if i.Last.Index > 0 && better {
			furthest = i
		}
	}
	return furthest
}

// enoughForTakeOver reports whether the promises suffice for the takeover: all survivors have
// promised, and at least one journal has entries.
func (m *Member) enoughForTakeOver(promises map[int]Message) bool {
	return m.request.survivors&^idsOf(promises) == 0 && longest(promises).Last.Index > 0
}

// chooseTakeOver returns the next epoch for a takeover, in place of the method choose. It ignores
// the values that members have accepted in earlier ballots. If an epoch with such a value has begun
// somewhere, this takeover is later and wins.
func (m *Member) chooseTakeOver(promises map[int]Message) *Epoch {
	next, from := m.record.Begun, longest(promises)
	next.Number++
	next.Base = from.Last
	next.History = m.nextHistory(promises)
	next.TakeOver = TakeOver{At: next.History, Base: next.Base, Voters: m.request.voters, List: from.List + 1}
	before := m.record.Begun.TakeOver.forks()
	copy(next.TakeOver.Earlier[:], before[:])
	m.acceptors = [2]consensus.Seats{m.request.voters, m.request.voters}
	return &next
}

// meetTakeOver adopts the sender's epoch if the sender knows a later takeover. It returns false if
// the sender has missed this member's takeover. The caller must then ignore the rest of the
// message.
func (m *Member) meetTakeOver(in *Message) bool {
	own, theirs := m.record.Begun, in.Info.Begun
	switch {
	case own.Number == 0 || theirs.Number == 0 || theirs.another(own.Origin):
	case theirs.TakeOver.At > own.TakeOver.At:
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

// SetNewestList tells the member the newest list of members that its replica has seen. That list
// may be the first sign of a takeover that this member has missed.
func (m *Member) SetNewestList(l List) { m.newest = l }

// missedTakeOver reports whether a takeover has ended this member's epoch, and the member does not
// know the takeover's epoch yet.
func (m *Member) missedTakeOver() bool {
	begun := m.record.Begun
	return m.newest.Holds(begun) && m.newest.TookOver > begun.TakeOver.At && !m.takesOver()
}

// Yielded tells the member that the caller has removed from the journal the entries that a takeover
// has abandoned. These are the entries after Record.Yields.Base.
func (m *Member) Yielded() {
	if m.record.Yields != nil {
		m.record.Yields = nil
		m.save = true
	}
}

// yieldTo records in r.Yields the position after which the journal must drop its entries, because
// of the later takeover t. If r.Yields already has a lower position from another takeover, that
// position is kept.
func (r *Record) yieldTo(t TakeOver) {
	if fork := t.forkFrom(r.Begun.TakeOver); r.Yields == nil || fork.Base.Index < r.Yields.Base.Index {
		r.Yields = &fork
	}
}
