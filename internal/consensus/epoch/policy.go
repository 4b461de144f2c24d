package epoch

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

// Logged tells the member which policy is recorded in the journal's last synced entry. p is 0 if
// the entry has no policy, because its leader ran version 0 of this package's protocol.
func (m *Member) Logged(p Policy) {
	r := &m.record
	switch {
	case r.Ends != nil:
	// Keep the policy Memory. The replica may have run for a while without writing this journal
	// (Replica.leaveJournal), and the policy in the journal's last entry is then out of date.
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
// is in none of these members' journals. That is the lowest policy that the members report, with
// one exception.
//
// If the longest journal records a policy, the policies recorded in shorter journals are ignored.
// That is safe, because a leader first announces a weaker policy in an entry. It uses the weaker
// policy only after that entry is stored as the stronger policy requires.
//
// A member whose journal records no policy reports the weakest policy that it was configured with
// during that journal's epoch.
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
