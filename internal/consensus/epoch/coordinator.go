package epoch

import (
	"cmp"

	"exchange/consensus"
)

// A coordinator is the proposer of Paxos. The value that it proposes is the next epoch's base,
// which is the journal position from which that epoch continues. One attempt takes these steps:
//
//  1. Member.Tick waits until the members that answer could begin the next epoch (Member.Enough).
//  2. Member.stand takes a new ballot, and Member.coordinate sends Prepare until there are enough
//     promises.
//  3. Member.choose picks the base, and Member.coordinate sends Accept until a majority has
//     accepted.
//  4. The coordinator announces the new epoch, and each member starts in it (Member.enter).

// Tick advances the member's timers. The replica calls it at regular intervals, which are 20 ms in
// package replica. It takes these steps:
//
//  1. Every few ticks, it asks the other members for their Info.
//  2. If consensus is running, it only checks whether the replica should leave its epoch.
//  3. It starts in the latest epoch, if this member accepted that epoch's starting position (its
//     base), or if the cluster has a leader and a majority.
//  4. Otherwise it works towards an agreement on the next epoch.
func (m *Member) Tick() {
	m.tick++
	if every := m.pause(); m.tick%every == 1 {
		// Forced tells the others that an operator has asked to continue from this member. A
		// receiver that belongs to another cluster, but has no usable journal, may then join this
		// cluster (see meetCluster).
		m.sendAll(Message{Kind: Ask, Forced: m.request != nil})
	}
	if m.tick-m.noted >= noteEvery {
		m.Note()
	}
	m.checkRequest()
	if m.missedTakeOver() {
		m.leave = m.runs
		return
	}
	if m.runs {
		m.leave = m.leave || m.alone() && m.Enough()
		return
	}
	if m.start != nil || m.record.Ends != nil || m.requestWaits() || m.enter() {
		return
	}
	// If all voters answer, there is no live cluster to search for. But a member that has promised
	// a ballot keeps waiting for it, or the ballots would displace each other.
	if m.ballots == 0 && m.answered() {
		m.standAt = min(m.standAt, m.tick+m.rank()*grace)
	}
	if m.ballot != 0 {
		m.coordinate()
	} else if m.tick >= m.standAt && m.Enough() {
		m.stand()
	}
}

// pause returns the number of ticks between two rounds of Ask messages. It is longer while the
// replica sees a leader and a majority.
func (m *Member) pause() int {
	if m.runs && m.lives {
		return calm
	}
	return askEvery
}

// answered reports whether all other voters have answered recently, and none of them is running
// consensus.
func (m *Member) answered() bool {
	voters := m.presentVoters()
	for _, id := range m.cfg.Members {
		if p, known := m.peers[id]; id != m.cfg.ID && voters.Has(id) && (!known || m.tick-p.at > fresh || p.Runs) {
			return false
		}
	}
	return true
}

// enter tries to start in the latest epoch that has begun. It returns true if the member starts, or
// is waiting to join a cluster that has a leader and a majority. It returns false if a new epoch
// may be needed.
func (m *Member) enter() bool {
	r := &m.record
	if r.Begun.Number == 0 {
		return false
	}
	if m.begins() {
		m.starts(true)
		return true
	}
	lives, others := false, consensus.Seats(0)
	for id, p := range m.peers {
		if m.tick-p.at > fresh || p.Begun != r.Begun || p.Left {
			continue
		}
		lives = lives || p.Lives
		if p.Others[m.cfg.ID] == r.Directory {
			others = others.With(id)
		}
	}
	if !lives {
		return false
	}
	m.standAt = m.tick + searchTimeout
	m.ballot, m.chosen, m.wants = 0, nil, nil
	if m.lost {
		m.lost = false
		m.replaced()
	}
	if r.Directory == 0 {
		m.claim()
		m.sendAll(Message{Kind: Ask})
		return true
	}
	if r.Promised != 0 && !r.Fresh {
		// The member has made a Paxos promise for the next epoch, so it must not run in this one.
		// But the cluster still has a leader and a majority. To rejoin, the member cancels its
		// promise: it takes a new directory number, so that the others treat it as if it had lost
		// its disk.
		r.Directory++
		r.Fresh = true
		m.save = true
		return true
	}
	voters := m.livingVoters()
	if voters.Has(m.cfg.ID) && (!m.counts() || r.Promised != 0) && !majorityOf(voters, others) {
		return true // wait until a majority of the voters has registered this member's data directory
	}
	r.Promised = 0
	r.acceptNone()
	m.starts(false)
	return true
}

// begins reports whether this member has accepted the latest epoch's starting position (its base),
// and has not started in that epoch yet. Such a member must start before it takes part in a ballot
// for the next epoch. Otherwise the members that have already started would wait for it for ever.
func (m *Member) begins() bool {
	r := &m.record
	return m.votes() && r.Log == r.Begun.Number && r.Entered < r.Begun.Number && r.Promised == 0 && m.counts()
}

func (m *Member) starts(voter bool) {
	r := &m.record
	m.start = &Start{Epoch: r.Begun, Voter: voter}
	r.Entered, r.Since = r.Begun.Number, m.now
	m.save = true
	r.Fetched = r.Fetched || r.Log == 0
	if r.Log == r.Begun.Number && !r.Logged && (r.Policy == 0 || m.cfg.Policy < r.Policy) {
		r.Policy = m.cfg.Policy
	}
}

// Enough reports whether the members that currently answer could begin the next epoch.
func (m *Member) Enough() bool {
	if !m.takesPart() || m.barred() {
		return false
	}
	all := m.valid(m.answering())
	return m.enough(all) || m.acceptedOperatorsBase() && majorityOf(m.votersOf(all), counting(all))
}

// answering returns the Info of this member, and of each other member that has answered recently.
// It leaves out the other members that see a leader and a majority. Each Info is wrapped in a
// Message, like a promise.
func (m *Member) answering() map[int]Message {
	all := map[int]Message{m.cfg.ID: {Info: m.info()}}
	for id, p := range m.peers {
		if m.tick-p.at <= fresh && !p.Lives {
			all[id] = Message{Info: p.Info}
		}
	}
	return all
}

// enough reports whether these promises suffice to choose the position from which the next epoch
// continues.
func (m *Member) enough(promises map[int]Message) bool {
	voters, given := m.votersOf(promises), idsOf(promises)
	switch {
	case m.takesOver():
		return m.enoughForTakeOver(promises)
	case m.request != nil:
		own, _ := m.ownVoters()
		return majorityOf(voters, given) && majorityOf(own, given)
	case m.record.Begun.Number == 0:
		return !m.allGone() && (voters&^given == 0 || m.cfg.Found && majorityOf(voters, given))
	}
	return m.lossless(promises)
}

// lossless reports whether the journals of the promising members are certain to contain every entry
// that may have been acknowledged to a client. See "When promises are enough" in the package
// comment.
func (m *Member) lossless(promises map[int]Message) bool {
	voters := m.votersOf(promises)
	all, counts, unbroken := voters.Count(), 0, 0
	for id, p := range promises {
		if !voters.Has(id) || !p.Info.Counts || outdated(id, p.Info, promises) {
			continue
		}
		counts++
		if !p.Info.Broken {
			unbroken++
		}
	}
	switch policyOf(promises) {
	case Disk:
		return counts >= voters.Majority()
	case OneDisk:
		return counts == all
	default:
		return unbroken == all
	}
}

// stand makes this member a coordinator with a new ballot, and records its own promise.
func (m *Member) stand() {
	r := &m.record
	m.claim()
	m.ballot = m.highestPromise().next(m.cfg.ID)
	m.ballots++
	r.Promised, r.Fresh = m.ballot, false
	m.save = true
	m.began = m.tick
	m.chosen = nil
	m.accepted = map[int]bool{}
	own := m.promised(Message{Epoch: r.Begun.Number + 1, Ballot: m.ballot})
	own.Info = m.Info()
	m.promises = map[int]Message{m.cfg.ID: own}
	m.coordinate()
}

// highestPromise returns the highest ballot that any member is known to have promised for the next
// epoch. That member would refuse a lower one. Paxos allows a coordinator to skip ballots.
func (m *Member) highestPromise() Ballot {
	highest := m.record.Promised
	for _, p := range m.peers {
		if p.Begun == m.record.Begun {
			highest = max(highest, p.Promised)
		}
	}
	return highest
}

// coordinate takes the next step of this coordinator's ballot: it sends Prepare, chooses the next
// epoch's starting position, sends Accept, or announces the new epoch.
func (m *Member) coordinate() {
	r := &m.record
	if m.chosen == nil && m.ready() {
		m.chosen = m.choose()
		m.began = m.tick
	}
	if m.ballotExpired() {
		// Give this ballot up. The other members get a chance before this member tries again. That
		// pause grows with the timeout, because this member may be unable to reach a majority.
		m.ballot, m.chosen = 0, nil
		m.standAt = m.tick + 1 + m.rank()*grace + m.ballotLasts() - attempt
		return
	}
	next := Message{Epoch: r.Begun.Number + 1, Ballot: m.ballot, Forced: m.request != nil || m.acceptedOperatorsBase()}
	if m.chosen == nil {
		next.Kind = Prepare
		if (m.tick-m.began)%askEvery == 0 {
			m.sendAll(next)
		}
		return
	}
	next.Kind, next.Base, next.Origin = Accept, m.chosen.Base, m.chosen.Origin
	if !m.accepted[m.cfg.ID] {
		own := next
		own.From = m.cfg.ID
		m.accept(own, false)
	}
	if accepted := idsOf(m.accepted); majorityOf(m.acceptors[0], accepted) && majorityOf(m.acceptors[1], accepted) {
		m.learn(*m.chosen)
		m.sendAll(Message{Kind: Tell})
		return
	}
	if (m.tick-m.began)%askEvery == 0 {
		m.sendAll(next)
	}
}

// ready reports whether the next epoch's starting position can be chosen. A coordinator with enough
// promises normally waits a little for the remaining ones, so that those members are voters from
// the start of the epoch. It does not wait in a takeover, or if it has to repeat an accepted value.
func (m *Member) ready() bool {
	if m.barred() {
		return false
	}
	promises := m.valid(m.promises)
	if m.takesOver() {
		return m.enoughForTakeOver(promises)
	}
	return m.valueToRepeat(promises) != nil ||
		m.enough(promises) && (m.votersOf(promises)&^idsOf(promises) == 0 || m.tick-m.began >= grace)
}

// valueToRepeat implements the rule of Paxos that an accepted value must be proposed again. It
// returns the promise whose value was accepted under the highest ballot, or nil if no value has to
// be repeated. The value is repeated even if it was chosen from the journals of members that have
// not promised this time.
//
// Repeating a value is safe only if the epoch that it begins has not run yet. Only promises from a
// majority with journals prove that, because a member with an empty directory may have run in that
// epoch before it lost its data. If an operator's request needs such a member for its majority, no
// value is repeated, and the request begins a new history instead.
func (m *Member) valueToRepeat(promises map[int]Message) (highest *Message) {
	sure := counting(promises)
	if m.record.Begun.Number == 0 && m.request == nil {
		sure = idsOf(promises)
	}
	if !majorityOf(m.votersOf(promises), sure) {
		return nil
	}
	for _, p := range promises {
		// Skip an accepted value that is a new takeover, because only an operator's request may
		// complete a takeover. That is safe: if the takeover has already begun at some member, it
		// wins over the epoch that is chosen here.
		if p.Took != 0 && p.TakeOver.At <= m.record.Begun.TakeOver.At && (highest == nil || p.Took > highest.Took) {
			highest = &p
		}
	}
	return highest
}

// counting returns the members whose journals are part of the cluster's history.
func counting(members map[int]Message) (ids consensus.Seats) {
	for id, m := range members {
		if m.Info.Counts {
			ids = ids.With(id)
		}
	}
	return ids
}

// choose returns the next epoch. The epoch's base, the position from which it continues, is the
// first of these that applies:
//
//  1. In a takeover, the position that chooseTakeOver picks.
//  2. The value that was accepted under the highest ballot.
//  3. If an operator has asked to continue from this member, the end of its journal.
//  4. The end of the longest journal. Before the first epoch, only a restored backup has entries.
func (m *Member) choose() *Epoch {
	next, promises := m.record.Begun, m.valid(m.promises)
	if m.takesOver() {
		return m.chooseTakeOver(promises)
	}
	founds := next.Number == 0
	next.Number++
	voters := m.votersOf(promises)
	m.acceptors = [2]consensus.Seats{voters, voters}
	if p := m.valueToRepeat(promises); p != nil {
		next.Base, next.Origin = p.Value, p.Origin
		return &next
	}
	furthest, ran := Info{}, false
	for _, p := range promises {
		if i := p.Info; (i.Counts || founds) && i.ahead(&furthest) {
			furthest = i
		}
		ran = ran || p.Info.Ran
	}
	// An operator may have asked to continue from this member's journal. That request is not needed
	// if no journal is longer and no acknowledged entry can be lost. It then does not count as a
	// forced recovery.
	forced := m.request != nil && (furthest.Last != m.last || !m.lossless(promises))
	next.Base = furthest.Last
	if forced {
		next.Base = m.last
		m.acceptors[1], _ = m.ownVoters()
	}
	if next.Founded == 0 {
		next.Founded = cmp.Or(m.founds, m.now, 1)
	}
	if forced || founds && (next.Base.Index > 0 || ran) {
		next.History = m.nextHistory(promises)
	}
	return &next
}
