package leader

import (
	"sync/atomic"
	"time"

	"exchange/book"
)

// A new cluster begins with an older cluster version (foundingRules). In that version, a reset of
// sequence numbers loses undelivered reports. So the first leader tries to raise the version before
// it takes an order. For that it must know which versions the other replicas support. It asks them
// at once, because the regular comparison of states would tell it only later.

// founding tracks how a new cluster's first leader asks the other replicas which cluster versions
// they support.
type founding struct {
	due      bool
	answered *atomic.Bool // nil if the replicas are to be asked; true once they have answered or timed out
	// askedAt is when the question was last sent, in monotonic ns. warned is true once
	// warnOfOldRules has logged its warning.
	askedAt int64
	warned  bool
}

// askEvery is how often the leader asks the other replicas for their cluster versions, while a new
// market stays closed because it needs a newer version.
const askEvery = int64(time.Second)

// awaitsFirstRules reports whether a new market must stay closed because its first cluster version
// is not settled yet. It asks the other replicas, and queues the command that raises the version.
func (l *Leader) awaitsFirstRules(now int64) bool {
	f, m := &l.founding, l.r.Market()
	// The oldest version cannot store all reference data, and a file is read only once. Check this
	// even if this leader did not create the market (f.due is false). An earlier leader may have
	// created it, and then waited at this same check.
	lacksRules := m.ClusterVersion() < book.IsolationVersion && m.Phase() == book.StartOfMessages &&
		m.NumInstruments() == 0
	switch {
	case !f.due && !lacksRules || l.r.Peers() == nil:
		return false
	case l.r.Peers().KnownByAll() == book.NewestVersion: // all replicas support the newest version
	case f.answered == nil:
		f.answered = new(atomic.Bool)
		f.askedAt = now
		go l.r.Peers().AskAll(m.Index(), f.answered)
		return true
	case !f.answered.Load():
		return true
	}
	l.r.Peers().AssumeNewest()
	if lacksRules && l.r.Peers().KnownByAll() < book.IsolationVersion {
		l.warnOfOldRules("a new market", "it stays closed")
		if now-f.askedAt >= askEvery {
			f.answered = nil
		}
		return true
	}
	f.due = false
	l.watchRules(now)
	return len(l.queue) > 0 || lacksRules
}

// warnOfOldRules logs, once per leadership, that the cluster version in effect is too old for
// the given subject. The argument until says what happens until the version is raised.
func (l *Leader) warnOfOldRules(subject, until string) {
	if l.founding.warned || l.r.Peers() == nil {
		return
	}
	l.founding.warned = true
	l.r.Log.Warn().Msgf("%s needs cluster version %d (`behaviour`) on all replicas "+
		"(%s). Until then %s",
		subject, book.IsolationVersion, l.r.Peers().Outdated(), until)
}
