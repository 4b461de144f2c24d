package epoch

import (
	"time"

	"exchange/internal/planted"
)

// Which epoch is the later one: see "Histories" in the package comment.

// Applications make the ids of their sessions from the time of a history, so each history begins
// later than the one before, whatever the clocks say: by historyStep, or by oldHistoryStep for
// members of version 0. Those members store the time and pass it on unchanged. So the time itself
// says whether the history began without them: then it is historyTag after a whole historyStep.
const (
	historyStep    = uint64(time.Millisecond)
	oldHistoryStep = uint64(10 * time.Second)
	historyTag     = 1
)

// Tagged tells whether the history began without a member of version 0. The clock of such a member
// gives a time with the tag once in a million.
func (o Origin) Tagged() bool { return o.History%historyStep == historyTag }

// after tells whether e is a later epoch of the same cluster. Numbers count within one history.
func (e Epoch) after(other Epoch) bool {
	if e.History != other.History && e.Number > 0 && other.Number > 0 && !planted.Bug("epochs ordered by number alone") {
		return e.History > other.History
	}
	return e.Number > other.Number
}

// Memory names the memory of the epoch: replicas connect only if they have the same. Two histories
// may give their epochs the same number, so the name includes the history. Members of version 0
// know the number alone.
func (e Epoch) Memory() uint64 {
	if !e.Tagged() {
		return e.Number
	}
	return e.History + e.Number
}

// nextHistory is the time of a history that begins now, with these promises.
func (m *Member) nextHistory(promises map[int]Message) uint64 {
	step, tag, latest := historyStep, uint64(historyTag), m.record.Begun.History
	for _, p := range promises {
		latest = max(latest, p.History)
		if p.Info.Version == 0 {
			step, tag = oldHistoryStep+historyStep, 0
		}
	}
	return max(m.now, latest+step)/historyStep*historyStep + tag
}

// forked tells whether the sender of i and this member have both continued the cluster, each
// without knowing of the other. Then neither may replace the other's journal.
func (m *Member) forked(i *Info) bool {
	own, other := m.record.Begun, i.Begun
	switch {
	case own.Number == 0 || other.Number == 0:
		return false
	case own.History < other.History:
		return m.record.Since > other.History
	case own.History > other.History:
		return i.Since > own.History
	case own.Number == other.Number:
		return own.Base != other.Base
	case planted.Bug("a later epoch wins without what was released"):
		return false
	case own.Number < other.Number: // each later base of a history has all that was released
		return max(m.record.Released, m.released) > other.Base.Index
	}
	return i.Released > own.Base.Index
}

// compareHistories learns the sender's epoch if that is a later one. It returns false if the two
// members cannot work together at present.
func (m *Member) compareHistories(in *Message) bool {
	i, own, living := &in.Info, m.record.Begun, m.runs && m.lives
	if i.Begun.Founded == 0 && i.Begun.Number > 0 { // an older program has left it out
		i.Begun.Origin = own.Origin
	}
	if i.Begun.another(own.Origin) {
		if !m.meetCluster(in) {
			return false
		}
	} else if m.forked(i) {
		// The history that lives is the present one, and otherwise the later one: a clock may have
		// been wrong.
		if living || !i.Lives && i.Begun.History <= own.History {
			return false
		}
		if m.record.Log > 0 {
			m.astray, m.leave = true, m.runs
			return false
		}
		m.forget()
	}
	if i.Begun.after(m.record.Begun) {
		if living {
			return false // if the others have left this epoch, it will soon have no majority
		}
		m.learn(i.Begun)
	}
	return i.Begun.Number == 0 || i.Begun.History == m.record.Begun.History || planted.Bug("epochs ordered by number alone")
}

// forget makes the record that of a directory which never took part.
func (m *Member) forget() {
	m.record = Record{Fresh: true, Broken: m.record.Broken, Fetched: m.record.Fetched}
	m.record.makeMaps()
	m.highest, m.released, m.save = 0, 0, true
	clear(m.peers)
}

// learn takes note of a later epoch that has begun.
func (m *Member) learn(e Epoch) {
	r := &m.record
	accepted := e.Number == r.Begun.Number+1 && r.Accepted != 0 && r.Value == e.Base && r.History == e.History &&
		!e.another(r.Origin) && !r.Stale && !m.lost
	if r.Begun.Number == 0 && !accepted {
		m.forget() // what it may have promised was for a cluster that never began
	}
	if e.History != r.Begun.History && !planted.Bug("epochs ordered by number alone") {
		// The journal is of a history that was given up, and older than every epoch of this one.
		r.Log, r.Entered, r.Since = min(r.Log, 1), 0, 0
		clear(r.Logs)
	}
	if accepted {
		r.Yields = nil
	} else if e.TakeOver.At > r.Begun.TakeOver.At && r.Begun.Number > 0 {
		r.yieldTo(e.TakeOver)
	}
	if accepted {
		r.Log, r.Broken, r.Policy, r.Logged = e.Number, false, 0, false
		if m.last != e.Base {
			r.Ends = &e.Base
		}
	}
	r.Begun, r.Promised, r.Released, m.released = e, 0, 0, 0
	r.acceptNone()
	clear(r.Stored)
	m.save = true
	m.ballot, m.chosen, m.wants, m.order, m.start = 0, nil, nil, nil, nil
	m.standAt, m.ballots = m.tick+patience, 0
	if m.runs {
		m.leave = true // the cluster has left this epoch
	}
}
