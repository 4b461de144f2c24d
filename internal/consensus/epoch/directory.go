package epoch

import "maps"

// This file detects that a member's journal directory has been lost, replaced, or restored from an
// old copy. See "A lost directory" in the package comment.

// claim gives this member's journal directory a number, if it has none, because the member is about
// to take part in an epoch. The number marks the directory as this member's newest. So it is higher
// than any number that the peers remember for this member.
func (m *Member) claim() {
	if r := &m.record; r.Directory == 0 {
		r.Directory = max(m.cfg.Directory, m.highest+1)
		r.Fresh = true
		m.save = true
	}
}

// replaced marks this member's journal directory as stale, because the member has meanwhile run
// with another directory, or with a later version of this one. The journal stays, and is valid
// again when the member has joined an epoch.
//
// The directory loses its number, and gets a new one at once only if the member is running or
// starting. The highest number marks a member's newest directory, so a new number would make the
// other directory stale.
func (m *Member) replaced() {
	r := &m.record
	r.Directory = 0
	r.Fresh = true
	r.Stale = r.Log > 0
	r.Promised = 0
	r.acceptNone()
	m.save = true
	m.ballot, m.chosen, m.wants = 0, nil, nil
	if m.runs || m.start != nil {
		m.claim()
	}
}

// compareDirectories stores the number that identifies the sender's journal directory. It also
// checks whether the sender knows a newer directory of this member. It returns false if the
// sender's own directory has been replaced by a newer one.
func (m *Member) compareDirectories(from int, i *Info) bool {
	r := &m.record
	if i.Begun.Number == 0 && r.Begun.Number > 0 {
		// The sender has never joined an epoch. Its directory numbers come from an unfinished
		// attempt to found a cluster, so they are ignored.
		return true
	}
	m.highest = max(m.highest, i.Others[m.cfg.ID])
	if r.Directory != 0 && m.highest > r.Directory {
		m.replaced()
	} else if !m.runs && r.Accepted == 0 && m.counts() && i.knowsMoreOf(m.cfg.ID, m.info()) {
		m.replaced()
	}
	known := r.Others[from]
	if i.Directory > known {
		r.Others[from] = i.Directory
		m.save = true
	}
	return i.Directory == 0 || i.Directory >= known
}

// Note records how far the other members' journals go, and up to which entry this member has seen
// the durability policy met. It keeps what is known about members that do not answer. The member
// calls it regularly, and package replica also calls it when the replica stops.
func (m *Member) Note() {
	r := &m.record
	m.noted = m.tick
	if m.released > r.Released {
		r.Released = m.released
		m.save = true
	}
	for id, p := range m.peers {
		if p.Begun != r.Begun || !p.Counts {
			continue
		}
		if p.Log > r.Logs[id] {
			r.Logs[id] = p.Log
			m.save = true
		}
		if p.Log == r.Begun.Number && p.Last.Index > r.Stored[id] {
			r.Stored[id] = p.Last.Index
			m.save = true
		}
	}
}

// knowsMoreOf reports whether the sender of i has seen the given member with a longer journal than
// that member has now. If so, the member's directory is an old copy.
func (i *Info) knowsMoreOf(id int, now Info) bool {
	return i.Begun == now.Begun && (i.Logs[id] > now.Log || i.Stored[id] > now.Last.Index)
}

// outdated reports whether any of the other members knows that the given member's directory is an
// old copy.
func outdated(id int, of Info, others map[int]Message) bool {
	for _, other := range others {
		if other.Info.knowsMoreOf(id, of) {
			return true
		}
	}
	return false
}

// valid returns the promises of the members whose journal directories have not been replaced, and
// are not old copies. With an operator's request, old copies are included, because the operator may
// choose to continue from one. The caller must not change the result.
func (m *Member) valid(promises map[int]Message) map[int]Message {
	all := valid(promises)
	for id, p := range promises {
		if m.request == nil && outdated(id, p.Info, promises) {
			all = without(all, id)
		}
	}
	return all
}

// valid returns the promises of the members whose journal directories have not been replaced by
// newer ones. A directory without a number is included, because it gets a new number when its
// member promises.
func valid(promises map[int]Message) map[int]Message {
	all := promises
	for id, p := range promises {
		for _, other := range promises {
			if p.Info.Directory != 0 && other.Info.Others[id] > p.Info.Directory {
				all = without(all, id)
			}
		}
	}
	return all
}

// without returns a copy of the promises that lacks the given member's promise.
func without(promises map[int]Message, id int) map[int]Message {
	rest := maps.Clone(promises)
	delete(rest, id)
	return rest
}
