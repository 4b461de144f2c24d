package replica

import (
	"math"
	"slices"
	"sync/atomic"
	"time"

	"exchange/consensus"
	"exchange/consensus/replica/epoch"
	"exchange/internal/planted"
)

// The policy in force is decided in the log. The first byte of each entry names the policy that its
// leader aims at (durability_voters.go), and all replicas release by the entries that they have
// applied:
//
//   - A stronger policy holds from the first entry that names it.
//   - A weaker one does not hold from an entryLead, but from the next entry of another kind. The
//     leader proposes that entry when the entryLead is released, and so stored as the stronger
//     policy demands. Then every set of journals that is enough for a restart under the stronger
//     policy has an entry that names the weaker one (package epoch).
//
// policyNone holds at once: the voters that ask for it have no journals to wait for.

// policy is a Config.Durability; a higher one waits for more. 0: an entry of an earlier program,
// which names none.
type policy uint8

const (
	policyNone policy = 1 + iota
	policyMemory
	policyOneDisk
	policyDisk

	policyShift = 4 // in the first byte of an entry
	kindMask    = 1<<policyShift - 1
)

var policyNames = []string{"", DurabilityNone, DurabilityMemory, DurabilityOneDisk, DurabilityDisk}

func policyNamed(durability string) policy {
	return policy(max(slices.Index(policyNames, durability), 0))
}

func (p policy) String() string { return policyNames[p] }

// policyOfEntry reads the first byte of an entry. A policy of a later program counts as the
// strongest one.
func policyOfEntry(first byte) policy { return min(policy(first>>policyShift), policyDisk) }

// firstByte begins an entry of a leader with this policy.
func (p policy) firstByte(kind byte) byte { return byte(p)<<policyShift | kind }

// after returns the policy in force after an entry. own counts for entries that name none.
func (p policy) after(first byte, own policy) policy {
	named := policyOfEntry(first)
	if named == 0 || planted.Bug("policy is local") {
		named = own
	}
	if first&kindMask == entryLead {
		return max(p, named)
	}
	return named
}

// loweredShownFor is for how long Status.LoweredFrom reports a weaker policy, ns.
const loweredShownFor = int64(24 * time.Hour)

// policyState is what the applied entries say about the policy.
type policyState struct {
	policy policy // in force
	// logged is the policy of the cluster. It differs from policy only at the beginning of an
	// epoch, whose first entry has to meet policyDisk.
	logged      policy
	loweredFrom policy // the strongest earlier value of logged; 0: none was stronger
	loweredAt   int64
}

// after returns the state after an entry.
func (s policyState) after(first byte, own policy, now int64) policyState {
	before := s.logged
	s.policy, s.logged = s.policy.after(first, own), before.after(first, own)
	if s.logged < before {
		s.loweredFrom, s.loweredAt = max(before, s.lowered(now)), now
	} else if s.logged >= s.loweredFrom {
		s.loweredFrom = 0
	}
	return s
}

// lowered returns the policy that was lowered not long ago; 0: none.
func (s policyState) lowered(now int64) policy {
	if now-s.loweredAt > loweredShownFor {
		return 0
	}
	return s.loweredFrom
}

// lastPolicy returns the policy that an epoch continues with, which begins at the journal's end.
func (s *storage) lastPolicy() policy {
	if p, _ := s.named.get(); p > policyNone {
		return p
	}
	own := policyNamed(s.r.cfg.Durability)
	if record := s.record(); record.Logged { // the journal begins with a snapshot
		return max(own, policyNamed(record.Policy.String()))
	}
	return own
}

// diskCopies is on how many disks an entry must be to count as stored by the cluster.
func (p policy) diskCopies(voters consensus.Seats) int {
	if p == policyDisk {
		return voters.Majority()
	}
	return 1
}

// ofEpoch is the policy for a restart. After entries without disks, as after policyMemory, only the
// complete journals of all members are enough.
func (p policy) ofEpoch() epoch.Policy {
	return [...]epoch.Policy{0, epoch.Memory, epoch.Memory, epoch.OneDisk, epoch.Disk}[p]
}

// namedPolicy is the policy that the last entries of the journal name, and the first of them.
type namedPolicy struct{ word atomic.Uint64 }

func (n *namedPolicy) get() (p policy, since uint64) {
	word := n.word.Load()
	return policy(word), word >> 8
}

func (n *namedPolicy) set(p policy, since uint64) { n.word.Store(since<<8 | uint64(p)) }

// note is called for each entry that is appended.
func (n *namedPolicy) note(p policy, index uint64) {
	if last, since := n.get(); p != last || since == 0 {
		n.set(p, index)
	}
}

// tellPolicy lets the member know the policy of the last entry, once that is synced.
func (s *storage) tellPolicy(m *epoch.Member) {
	if p, since := s.named.get(); since != 0 && since <= s.journal.Stored() && !s.gap.Load() {
		m.Logged(p.ofEpoch())
	}
}

// tellEnd lets the member know where the journal ends, and the policy there. The loop does not run.
func (s *storage) tellEnd() {
	s.findMembers()
	s.named.set(0, 0)
	if s.at.Index > s.journal.First().Index {
		if last, err := s.recordAt(s.at.Index); err == nil {
			s.named.set(policyOfEntry(last.Payload[0]), s.at.Index)
		}
	}
	s.with(func(m *epoch.Member) {
		m.Stored(s.at)
		s.tellMembers(m)
		s.tellPolicy(m)
	})
}

// putInForce makes the loop release by a policy.
func (r *Replica) putInForce(next policyState) {
	g, before := &r.gate, r.gate.policy
	g.first, g.policyState = 0, next
	switch {
	case g.policy == before || g.relies:
	case r.waitsForDisks():
		g.limit = r.node.Durable() // what the policy before allowed ahead of the disks
	default:
		g.limit, g.late = math.MaxUint64, false
		r.node.SetDiskCopies(0, 0)
	}
}

// waitsForDisks tells whether the replica follows what is durable. A replica without a journal
// does so too while the policy in force has journals: its clients have the same promises.
func (r *Replica) waitsForDisks() bool {
	g := &r.gate
	return g.journal != nil || g.policy > policyNone && !r.embedded && !planted.Bug("a voter without a journal waits for no disk")
}

// showPolicy reports a change of the policy that a current leader has brought about.
func (r *Replica) showPolicy() {
	g := &r.gate
	if r.cfg.InForce != nil && g.policy != r.shownPolicy && g.first&kindMask == entryPayload {
		r.shownPolicy = g.policy
		r.cfg.InForce(g.policy.String())
	}
}
