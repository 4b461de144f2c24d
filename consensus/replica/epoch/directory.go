package epoch

import (
	"maps"

	"exchange/internal/planted"
)

// Which directory of a member counts: see "A lost directory" in the package comment.

// claim gives the directory a number, because it is about to take part. The number is above that of
// every directory of this member that the others know.
func (m *Member) claim() {
	if r := &m.record; r.Directory == 0 {
		r.Directory, r.Fresh, m.save = max(m.cfg.Directory, m.highest+1), true, true
	}
}

// replaced says that another directory, or a later state of this one, has taken part since. The
// journal stays, and counts again when the member has joined an epoch. Until then the directory has
// no number, so that it does not in turn replace the other one.
func (m *Member) replaced() {
	r := &m.record
	r.Directory, r.Fresh, r.Stale, r.Promised = 0, true, r.Log > 0, 0
	r.acceptNone()
	m.save = true
	m.ballot, m.chosen, m.wants = 0, nil, nil
	if m.runs || m.start != nil {
		m.claim()
	}
}

// compareDirectories takes note of the sender's directory, and of what the sender knows about this
// one. It returns false if the sender's directory has been replaced.
func (m *Member) compareDirectories(from int, i *Info) bool {
	r := &m.record
	if i.Begun.Number == 0 && r.Begun.Number > 0 {
		return true // its numbers are those of a cluster that never began
	}
	m.highest = max(m.highest, i.Others[m.cfg.ID])
	if r.Directory != 0 && m.highest > r.Directory {
		m.replaced()
	} else if !m.runs && r.Accepted == 0 && m.counts() && i.knowsMoreOf(m.cfg.ID, m.info()) {
		m.replaced()
	}
	known := r.Others[from]
	if i.Directory > known {
		r.Others[from], m.save = i.Directory, true
	}
	return i.Directory == 0 || i.Directory >= known
}

// Note lets the member store what the journals of the others have. The host also calls it at its
// end. What is known of a member that does not answer stays.
func (m *Member) Note() {
	r := &m.record
	m.noted = m.tick
	if planted.Bug("progress of absent members forgotten") {
		clear(r.Stored)
		clear(r.Logs)
	}
	if m.released > r.Released {
		r.Released, m.save = m.released, true
	}
	for id, p := range m.peers {
		if p.Begun != r.Begun || !p.Counts {
			continue
		}
		if p.Log > r.Logs[id] {
			r.Logs[id], m.save = p.Log, true
		}
		if p.Log == r.Begun.Number && p.Last.Index > r.Stored[id] {
			r.Stored[id], m.save = p.Last.Index, true
		}
	}
}

// knowsMoreOf tells whether the sender of i has seen the member with a later journal than the
// member has now: its directory is an old copy.
func (i *Info) knowsMoreOf(id int, now Info) bool {
	return i.Begun == now.Begun && (i.Logs[id] > now.Log || i.Stored[id] > now.Last.Index)
}

// outdated tells whether any of the others knows that the member's directory is an old copy.
func outdated(id int, of Info, others map[int]Message) bool {
	for _, other := range others {
		if other.Info.knowsMoreOf(id, of) {
			return true
		}
	}
	return false
}

// valid returns the promises of directories that have not been replaced, also not by an older copy.
// An operator may choose to continue with an old copy. The caller must not change the result.
func (m *Member) valid(promises map[int]Message) map[int]Message {
	all := valid(promises)
	for id, p := range promises {
		if m.order == nil && outdated(id, p.Info, promises) {
			all = without(all, id)
		}
	}
	return all
}

// valid returns the promises of directories that have not been replaced. A directory without a
// number gets a new one when it promises.
func valid(promises map[int]Message) map[int]Message {
	all := promises
	if planted.Bug("replaced directory not registered") {
		return all
	}
	for id, p := range promises {
		for _, other := range promises {
			if p.Info.Directory != 0 && other.Info.Others[id] > p.Info.Directory {
				all = without(all, id)
			}
		}
	}
	return all
}

// without returns a copy of the promises that lacks one member's.
func without(promises map[int]Message, id int) map[int]Message {
	rest := maps.Clone(promises)
	delete(rest, id)
	return rest
}
