package epoch

import "exchange/internal/planted"

// Policy says which copies of an entry must exist before the entry is acknowledged. A higher value
// is a stronger policy.
type Policy uint8

const (
	Memory  Policy = 1 + iota // applied by the leader, and in the memory of a majority
	OneDisk                   // also synced by one replica
	Disk                      // synced by a majority
)

func (p Policy) String() string {
	switch p {
	case Memory:
		return "memory"
	case OneDisk:
		return "one-disk"
	case Disk:
		return "disk"
	}
	return "none"
}

// Logged tells the member which policy the journal's last synced entry names. p is 0 if the entry
// names no policy, because its leader ran version 0 of the agreement.
func (m *Member) Logged(p Policy) {
	r := &m.record
	switch {
	case r.Ends != nil || planted.Bug("policy is local"):
	// Keep Memory, because the member may have run without this journal.
	case r.Broken && r.Policy == Memory && !r.Logged:
	case p == 0 && r.Logged:
		r.Policy, r.Logged = min(r.Policy, m.cfg.Policy), false
		m.save = true
	case p != 0 && (p != r.Policy || !r.Logged):
		r.Policy, r.Logged = p, true
		m.save = true
	}
}

// policyOf returns the weakest policy under which the cluster may have acknowledged an entry that
// these members lack.
//
// If the longest journal names a policy, the policies that shorter journals name are ignored. That
// is safe, because a leader uses a weaker policy only after an entry that names it is stored as the
// stronger policy requires. A member whose journal names no policy counts with the weakest policy
// that it has run with.
func policyOf(members map[int]Message) Policy {
	var furthest Info
	for _, m := range members {
		if i := m.Info; i.Counts && (!furthest.Counts || i.ahead(&furthest) || !furthest.ahead(&i) && i.Logged) {
			furthest = i
		}
	}
	policy := Disk
	for _, m := range members {
		if i := m.Info; i.Counts && i.Policy != 0 && !(i.Logged && furthest.Logged && furthest.ahead(&i)) {
			policy = min(policy, i.Policy)
		}
	}
	return policy
}
