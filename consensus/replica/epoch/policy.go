package epoch

import "exchange/internal/planted"

// Policy says which copies an acknowledgement waits for; a higher one waits for more.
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

// Logged says which policy the last synced entry of the journal names. 0: that entry names none,
// because a leader of version 0 proposed it.
func (m *Member) Logged(p Policy) {
	r := &m.record
	switch {
	case r.Ends != nil || planted.Bug("policy is local"):
	case r.Broken && r.Policy == Memory && !r.Logged: // the member may have run without this journal
	case p == 0 && r.Logged:
		r.Policy, r.Logged, m.save = min(r.Policy, m.cfg.Policy), false, true
	case p != 0 && (p != r.Policy || !r.Logged):
		r.Policy, r.Logged, m.save = p, true, true
	}
}

// policyOf returns the weakest policy under which an entry may have been acknowledged that these
// members lack. If the journal that goes furthest names a policy, it is that one: a leader goes by
// a weaker policy only when its first entry is stored as the stronger one demands. Members whose
// journals name none count with the weakest one that they have run with.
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
