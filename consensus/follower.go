package consensus

import (
	"fmt"

	"exchange/internal/planted"
)

// entriesPerPoll bounds how much of its log a follower looks at in one Poll.
const entriesPerPoll = 4096

// follow looks at what was written into our log. What is complete counts as accepted; what lies
// below the greatest commit offset seen is decided.
func (n *Node) follow() {
	if n.empty {
		return
	}
	if m := load(n.log.region, wordMinProposal); m != n.promised {
		if m < n.promised {
			n.halt("the proposal number in this log's header fell from %d to %d", n.promised, m)
			return
		}
		n.promised = m
		n.scan = n.fuo // what lies behind it is another's, and may be written over
	}
	n.examine(n.promised)
	n.seeAdmission()
}

// examine goes through the complete entries that were written under a number from lowest on. An
// older one behind what is decided is a tail that nobody has adopted yet: whoever goes past it
// would not see what is written over it. The commit offset in an entry speaks of what lies before
// it, and the entry's place in the chain shows that this is what lies here.
func (n *Node) examine(lowest uint64) {
	if h := n.byID[n.holder]; planted.Bug("commit offset learnt elsewhere") && h != nil {
		n.commit = max(n.commit, h.fresh.fuo)
	}
	n.believe()
	if n.scan.Offset < n.fuo.Offset {
		n.scan = n.fuo
	}
	for range entriesPerPoll {
		h, _, ok := n.log.parse(n.scan)
		if !ok || h.proposal < lowest && n.scan.Offset >= n.commit && !planted.Bug("old tail counted as log") {
			break
		}
		n.commit = max(n.commit, h.commit)
		n.scan, n.changed = h.after(), n.changed || h.change
		if planted.Bug("apply above commit") {
			n.commit = n.scan.Offset
		}
	}
	n.confirm(load(n.log.region, wordCommit), uint32(load(n.log.region, wordCommitChain)))
	n.believe()
}

// confirm takes in that everything before an offset is decided, and which chain leads there. It
// counts if our own log holds, complete, what has that chain, and not before: the word may have
// come sooner than the entries that it speaks of, over a card that does not keep separate WRITEs in
// order, or from a peer that wrote no entry here, and what somebody else left in their place is
// complete too. Long ways are gone in several Polls.
func (n *Node) confirm(offset uint64, chain uint32) {
	if offset <= n.commit {
		return
	}
	if planted.Bug("commit word believed at once") {
		n.commit = offset
		return
	}
	if n.ahead.Offset < n.fuo.Offset || n.ahead.Offset > offset {
		n.ahead = n.scan
		if n.scan.Offset > offset {
			n.ahead = n.fuo
		}
	}
	// what was gone through before may have been written over
	if from := n.ahead.Offset; !n.reach(offset, chain) && from > n.fuo.Offset {
		n.ahead = n.fuo
		n.reach(offset, chain)
	}
}

// reach goes on from where confirm stands towards the offset, and tells whether all that it found
// may be what has the chain.
func (n *Node) reach(offset uint64, chain uint32) bool {
	for range entriesPerPoll {
		if n.ahead.Offset >= offset {
			break
		}
		h, _, ok := n.log.parse(n.ahead)
		if !ok {
			n.ahead = Position{}
			return false
		}
		n.ahead = h.after()
	}
	if n.ahead.Offset < offset {
		return true
	}
	found := n.ahead
	n.ahead = Position{}
	if found.Offset != offset || found.Chain != chain {
		return false
	}
	n.commit = offset
	if n.scan.Offset < offset {
		n.scan = found
	}
	return true
}

// compare takes in what a peer says to be decided. Whoever holds the entries and only does not know
// that they are decided needs nobody to write them again, who may not have them any more: a log
// begins where its owner took a state.
func (n *Node) compare(p *peer) {
	if !n.empty && p.fresh.flags&flagEmpty == 0 {
		n.confirm(p.fresh.fuo, uint32(p.fresh.chain))
		n.believe()
	}
}

// settle looks at all of a log that nobody else may write at the moment, and shows how far it is
// decided. Whoever is let in READs one window behind that, and what may be decided beyond it would
// be lost: every entry carries a commit offset that lies at most a window before its end, so after
// settling no complete entry ends more than a window behind the first undecided offset.
func (n *Node) settle() {
	for !n.empty {
		scan, fuo, ahead := n.scan.Offset, n.fuo.Offset, n.ahead.Offset
		n.examine(0)
		if n.scan.Offset == scan && n.fuo.Offset == fuo && n.ahead.Offset == ahead {
			break
		}
	}
	n.publishDecided()
}

// believe moves a follower's first undecided offset up to where its own log is known to be decided.
func (n *Node) believe() {
	for range entriesPerPoll {
		if n.fuo.Offset >= n.commit {
			return
		}
		after, ok := n.next()
		if !ok {
			return
		}
		if after.Offset > n.commit {
			n.halt("no entry ends at the commit offset %d: the entry after %+v ends at %d", n.commit, n.fuo, after.Offset)
			return
		}
		n.pass(after)
	}
}

// next is the position behind the entry at the first undecided offset. One that was examined under
// the present writer is complete.
func (n *Node) next() (after Position, ok bool) {
	if n.fuo.Offset < n.scan.Offset {
		after, _, _, ok = n.log.past(n.fuo)
		return after, ok
	}
	h, _, ok := n.log.parse(n.fuo)
	return h.after(), ok
}

// decideTo moves a leader's first undecided offset. Invariant: it never falls, and stands between
// entries of our own.
func (n *Node) decideTo(offset uint64) {
	if offset == n.lead.end.Offset && !n.lead.changing { // all there is, as after most proposals
		n.fuo = n.lead.end
		return
	}
	for n.fuo.Offset < offset {
		after, _, _, ok := n.log.past(n.fuo)
		if !ok || after.Offset > offset {
			n.halt("no entry ends at the committed offset %d: the entry after %+v ends at %d", offset, n.fuo, after.Offset)
			return
		}
		n.pass(after)
	}
}

// seeAdmission makes a learner a voter once a leader has written, behind everything decided, that
// it is one. Without a seat it becomes a follower only.
func (n *Node) seeAdmission() {
	word := load(n.log.region, wordAdmitted)
	if n.voter || word&^(admittedToFollow|admittedToVote) != n.cfg.Incarnation {
		return
	}
	byEarlierProgram := word == n.cfg.Incarnation && !n.changed
	n.voter = word&admittedToVote != 0 || byEarlierProgram && n.seated(n.cfg.Local)
	if n.role != Learner {
		return
	}
	n.role = Follower
	n.reason = "caught up with the committed state"
	n.tell(Event{Kind: RoleChanged, Role: n.role, Reason: n.reason})
}

// InstallSnapshot says that the application now has the state at the position. Next continues from
// there.
func (n *Node) InstallSnapshot(at Position) error {
	if n.role == Leader || n.role == Candidate {
		return fmt.Errorf("consensus: a %v cannot install a snapshot", n.role)
	}
	if needed := load(n.background, wordNeedsState); at.Offset < n.fuo.Offset || at.Offset+1 < needed {
		return fmt.Errorf("consensus: the snapshot at offset %d is too old: this log is at %d, the other logs begin at %d", at.Offset, n.fuo.Offset, max(needed, 1)-1)
	}
	n.beginAt(at)
	store(n.background, wordNeedsState, 0)
	n.publish()
	return nil
}

// beginAt makes our log begin at the position, whose state the application has.
func (n *Node) beginAt(at Position) {
	n.applied, n.handed, n.fuo, n.scan, n.change = at, at, at, at, Entry{}
	if !planted.Bug("floor not moved with a state") {
		n.floor = at.Offset
	}
	n.empty = false
}
