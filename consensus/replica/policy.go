package replica

import (
	"slices"
	"sync/atomic"

	"exchange/consensus"
	"exchange/consensus/replica/epoch"
)

// The policy in force is decided in the log. The first byte of each entry names the policy that its
// leader is configured with, and all replicas release by the entries that they have applied:
//
//   - A stronger policy holds from the leader's first entry on.
//   - A weaker one holds from the leader's second entry on. The leader proposes that entry when its
//     first one is released, and so stored as the stronger policy demands. Then every set of
//     journals that is enough for a restart under the stronger policy has an entry that names the
//     weaker one (package epoch).
//
// A leader without a journal cannot wait for disks, so it lowers the policy at once.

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
	if named == 0 || planted("policy is local") {
		named = own
	}
	if first&kindMask == entryLead {
		return max(p, named)
	}
	return named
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
func (r *Replica) putInForce(p policy) {
	g := &r.gate
	if g.first = 0; p == g.policy {
		return
	}
	if g.policy = p; g.journal != nil && !g.relies {
		g.limit = r.node.Durable() // what the policy before allowed ahead of the disks
	}
}

// showPolicy reports a change of the policy that a current leader has brought about.
func (r *Replica) showPolicy() {
	g := &r.gate
	if r.cfg.InForce != nil && g.policy != r.shownPolicy && g.first&kindMask == entryPayload {
		r.shownPolicy = g.policy
		r.cfg.InForce(g.policy.String())
	}
}
