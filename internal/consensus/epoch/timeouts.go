package epoch

import "exchange/consensus"

// Slow disks and links must only delay an epoch, and never prevent it. A ballot that times out is
// replaced by a higher ballot, and an epoch that gets no leader in time is replaced by the next
// epoch. Either could repeat for ever. So both timeouts grow in two ways:
//
//  1. Each member reports how long its disk takes to store the Record. A timeout includes as many
//     such writes as its step needs, at the speed of the slowest member.
//  2. A timeout doubles with each failure. That covers what is not measured, such as a slow link.
//
// Safety does not depend on a timeout. A coordinator may give its ballot up at any time, and a
// member may stay in its epoch for any time, because it promises nothing while it runs.

const (
	// savesPerPhase is how many writes of a Record can follow each other in one phase of a ballot.
	savesPerPhase = 4
	// savesPerStart is how many such writes a voter needs from its acceptance until it runs. They
	// include its incarnation, its first snapshot and the leader's first entry.
	savesPerStart = 8
	// longestSave limits the ticks that count for one write. A disk that has hung once must not
	// delay the other members for as long again.
	longestSave = 500
	// fetching is how many more ticks a coordinator waits for acceptances than for promises,
	// because members may have to fetch entries first. A new ballot does not interrupt a fetch.
	fetching = 500
)

// SaveTook tells the member for how many ticks the last write of its Record has lasted.
func (m *Member) SaveTook(ticks int) { m.saveTicks = ticks }

// slowestSave returns how many ticks the slowest member needs to store its Record. Silent members
// count too, because a member is silent while it waits for its disk.
func (m *Member) slowestSave() int {
	slowest := m.saveTicks
	for _, p := range m.peers {
		slowest = max(slowest, p.SaveTicks)
	}
	return min(slowest, longestSave)
}

// ballotLasts returns how many ticks one phase of a ballot may take. One ballot for each member is
// normal. Each further ballot doubles the time for the messages, up to a limit.
func (m *Member) ballotLasts() int {
	doublings := min(max(m.ballots-len(m.cfg.Members), 0), mostDoublings)
	return attempt<<doublings + savesPerPhase*m.slowestSave()
}

// ballotExpired reports whether this coordinator should give its ballot up. A ballot with a chosen
// base expires too, because the only member that has the base may have failed since its promise.
// The next ballot then chooses among the journals that are left. But that never happens to the base
// of an operator's request, because the operator has accepted only the loss that was listed.
func (m *Member) ballotExpired() bool {
	overdue := m.tick - m.began - m.ballotLasts()
	if m.chosen == nil {
		return overdue > 0
	}
	return overdue > fetching && m.request == nil
}

// awaitsVoters reports whether this member has begun its epoch as a voter, has seen no leader in
// it, and should give the other voters more time to start. It does not wait if so many have left
// the epoch that the rest is no majority.
func (m *Member) awaitsVoters() bool {
	if m.leaderlessStarts == 0 || !m.startedAsVoter {
		return false
	}
	timeout := beginning<<min(m.leaderlessStarts-1, mostDoublings) + savesPerStart*m.slowestSave()
	voters := m.presentVoters()
	return m.tick < m.startedAt+timeout && majorityOf(voters, voters&^m.leavers())
}

// VoterHasLeft reports whether another voter has last said that it has promised to leave this
// member's epoch. That voter can rejoin only after a majority has stored its new directory number,
// so a hung disk in that majority keeps it out.
func (m *Member) VoterHasLeft() bool { return m.presentVoters()&m.leavers() != 0 }

// leavers returns the members that have last said that they have promised to leave this member's
// epoch.
func (m *Member) leavers() (ids consensus.Seats) {
	for id, p := range m.peers {
		if p.Begun == m.record.Begun && p.Left {
			ids = ids.With(id)
		}
	}
	return ids
}
