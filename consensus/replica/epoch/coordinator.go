package epoch

import (
	"cmp"

	"exchange/consensus"
	"exchange/internal/planted"
)

// Tick is called at regular intervals, some ten ms.
//
//  1. Ask the others what they are.
//  2. Start in the epoch that has begun, if this member accepted its base or if it lives.
//  3. Otherwise agree on the next epoch.
func (m *Member) Tick() {
	m.tick++
	if every := m.pause(); m.tick%every == 1 {
		m.sendAll(Message{Kind: Ask, Forced: m.order != nil}) // see meetCluster
	}
	if m.tick-m.noted >= noteEvery {
		m.Note()
	}
	m.checkOrder()
	if m.missedTakeOver() {
		m.leave = m.runs
		return
	}
	if m.runs {
		m.leave = m.leave || m.alone() && m.Enough()
		return
	}
	if m.start != nil || m.record.Ends != nil || m.orderWaits() || m.enter() {
		return
	}
	if m.answered() {
		m.standAt = min(m.standAt, m.tick+m.rank()*grace)
	}
	if m.ballot != 0 {
		m.coordinate()
	} else if m.tick >= m.standAt && m.Enough() {
		m.stand()
	}
}

// pause is the time between two questions to the others. In a living cluster few are needed.
func (m *Member) pause() int {
	if m.runs && m.lives {
		return calm
	}
	return askEvery
}

// answered tells whether all other members answer and none of them runs.
func (m *Member) answered() bool {
	voters := m.presentVoters()
	for _, id := range m.cfg.Members {
		if p, known := m.peers[id]; id != m.cfg.ID && voters.Has(id) && (!known || m.tick-p.at > fresh || p.Runs) {
			return false
		}
	}
	return true
}

// enter starts in the epoch that has begun.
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
	m.standAt, m.ballot, m.chosen, m.wants = m.tick+patience, 0, nil, nil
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
		// The cluster lives without this member. Another number makes its promise void.
		r.Directory, r.Fresh, m.save = r.Directory+1, true, true
		return true
	}
	voters := m.livingVoters()
	if voters.Has(m.cfg.ID) && (!m.counts() || r.Promised != 0) && !majorityOf(voters, others) && !planted.Bug("replaced directory not registered") {
		return true // it waits until they have stored the number of the directory
	}
	r.Promised = 0
	r.acceptNone()
	m.starts(false)
	return true
}

// begins tells whether this member accepted the base of the epoch that has begun, and has not
// started in it yet. It starts before it takes part in an attempt at the next one: otherwise some
// that have started would wait there for those that have not, for ever.
func (m *Member) begins() bool {
	r := &m.record
	return m.votes() && r.Log == r.Begun.Number && r.Entered < r.Begun.Number && r.Promised == 0 && m.counts()
}

func (m *Member) starts(voter bool) {
	r := &m.record
	m.start = &Start{Epoch: r.Begun, Voter: voter}
	r.Entered, r.Since, m.save = r.Begun.Number, m.now, true
	r.Fetched = r.Fetched || r.Log == 0
	if r.Log == r.Begun.Number && !r.Logged && (r.Policy == 0 || m.cfg.Policy < r.Policy) {
		r.Policy = m.cfg.Policy
	}
}

// Enough tells whether the members that answer at present could begin the next epoch.
func (m *Member) Enough() bool {
	if !m.takesPart() || m.barred() {
		return false
	}
	all := m.valid(m.answering())
	return m.enough(all) || m.acceptedAnOrder() && majorityOf(m.votersOf(all), counting(all))
}

// answering returns what this member has, and the others that answer and are in no living cluster.
func (m *Member) answering() map[int]Message {
	all := map[int]Message{m.cfg.ID: {Info: m.info()}}
	for id, p := range m.peers {
		if m.tick-p.at <= fresh && !p.Lives {
			all[id] = Message{Info: p.Info}
		}
	}
	return all
}

// enough tells whether a base may be chosen from the promises.
func (m *Member) enough(promises map[int]Message) bool {
	voters, given := m.votersOf(promises), idsOf(promises)
	switch {
	case planted.Bug("base from a minority"):
		return true
	case m.takesOver():
		return m.survived(promises)
	case m.order != nil:
		own, _ := m.ownVoters()
		return majorityOf(voters, given) && majorityOf(own, given)
	case m.record.Begun.Number == 0:
		return !m.allGone() && (voters&^given == 0 || m.cfg.Found && majorityOf(voters, given))
	}
	return m.lossless(promises)
}

// lossless tells whether the journals of the promises are sure to have everything that was released
// (see the package comment).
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

// stand begins an attempt as coordinator, with its own promise.
func (m *Member) stand() {
	r := &m.record
	m.claim()
	m.ballot = r.Promised.next(m.cfg.ID)
	m.ballots++
	r.Promised, r.Fresh, m.save = m.ballot, false, true
	m.began, m.chosen, m.accepted = m.tick, nil, map[int]bool{}
	own := m.promised(Message{Epoch: r.Begun.Number + 1, Ballot: m.ballot})
	own.Info = m.Info()
	m.promises = map[int]Message{m.cfg.ID: own}
	m.coordinate()
}

// coordinate continues the attempt.
func (m *Member) coordinate() {
	r := &m.record
	if m.chosen == nil {
		if m.ready() {
			m.chosen = m.choose()
		} else if m.tick-m.began > m.ballotLasts() {
			m.ballot = 0 // another ballot, after the others had their turn
			m.standAt = m.tick + 1 + m.rank()*grace
			return
		}
	}
	next := Message{Epoch: r.Begun.Number + 1, Ballot: m.ballot, Forced: m.order != nil || m.acceptedAnOrder()}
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

// ready tells whether the base can be chosen. With enough promises the coordinator still waits a
// little for the rest, so that these members are voters from the beginning.
func (m *Member) ready() bool {
	if m.barred() {
		return false
	}
	promises := m.valid(m.promises)
	if m.takesOver() {
		return m.survived(promises)
	}
	return m.completes(promises) != nil ||
		m.enough(promises) && (m.votersOf(promises)&^idsOf(promises) == 0 || m.tick-m.began >= grace)
}

// completes returns the value that was accepted under the highest ballot, if it has to be proposed
// again, whatever it was chosen from. Only a majority of journals shows that its epoch has not run.
// An empty member may have run in it before it lost its directory, so an order that needs such a
// member begins a new history instead.
func (m *Member) completes(promises map[int]Message) (highest *Message) {
	sure := counting(promises)
	if m.record.Begun.Number == 0 && m.order == nil || planted.Bug("an epoch that may have run is completed") {
		sure = idsOf(promises)
	}
	if !majorityOf(m.votersOf(promises), sure) {
		return nil
	}
	for _, p := range promises {
		// Only an operator completes a takeover. If it has begun somewhere, it wins anyway.
		if p.Took != 0 && p.TakeOver.At <= m.record.Begun.TakeOver.At && (highest == nil || p.Took > highest.Took) {
			highest = &p
		}
	}
	return highest
}

// counting returns the members whose journals count.
func counting(members map[int]Message) (ids consensus.Seats) {
	for id, m := range members {
		if m.Info.Counts {
			ids = ids.With(id)
		}
	}
	return ids
}

// choose returns the next epoch. Its base is the value accepted under the highest ballot, or else
// the end of the journal that goes furthest. In the first epoch only a restored backup has entries.
func (m *Member) choose() *Epoch {
	next, promises := m.record.Begun, m.valid(m.promises)
	if m.takesOver() {
		return m.chooseTakeOver(promises)
	}
	founds := next.Number == 0
	next.Number++
	voters := m.votersOf(promises)
	m.acceptors = [2]consensus.Seats{voters, voters}
	if p := m.completes(promises); p != nil && !planted.Bug("accepted value ignored") {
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
	// An order that only confirms what the members would choose anyway begins no new history.
	forced := m.order != nil && (furthest.Last != m.last || !m.lossless(promises))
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
