package leader

import (
	"sync/atomic"
	"time"

	"exchange/book"
)

// A new cluster begins with older rules (foundingRules), under which a reset loses undelivered
// reports. So its first leader asks the other replicas which rules they know before it takes an
// order, and does not leave that to the next comparison of states.

// founding is how far the leader of a new cluster has come with that.
type founding struct {
	due      bool
	answered *atomic.Bool // nil: nobody has been asked yet
	// askedAt is when they were asked last, monotonic ns. warned: see warnOfCover.
	askedAt int64
	warned  bool
}

// askEvery is how often a leader asks again while required cover keeps a new market closed.
const askEvery = int64(time.Second)

// awaitsFirstRules reports whether the gateways of a new cluster must stay closed for now.
func (l *Leader) awaitsFirstRules(now int64) bool {
	f, m := &l.founding, l.r.Market()
	// Older rules would take orders without cover. An earlier leader may have waited for this too.
	lacksCover := l.r.Config.Funds.RequireCover && m.Behaviour() < book.IsolationBehaviour &&
		m.Phase() == book.StartOfMessages && m.NumInstruments() == 0
	switch {
	case !f.due && !lacksCover || l.r.Peers() == nil:
		return false
	case l.r.Peers().KnownByAll() == int(book.KnownBehaviour()): // all have answered
	case f.answered == nil:
		f.answered, f.askedAt = new(atomic.Bool), now
		go l.r.Peers().AskAll(m.Index(), f.answered)
		return true
	case !f.answered.Load():
		return true
	}
	l.r.Peers().AssumeNewest()
	if lacksCover && l.r.Peers().KnownByAll() < book.IsolationBehaviour {
		l.warnOfCover("the market stays closed")
		if now-f.askedAt >= askEvery {
			f.answered = nil
		}
		return true
	}
	f.due = false
	l.watchRules(now)
	return len(l.queue) > 0 || lacksCover
}

// warnOfCover says once that the rules in force cannot require cover, and what follows from that.
func (l *Leader) warnOfCover(until string) {
	if l.founding.warned || l.r.Peers() == nil {
		return
	}
	l.founding.warned = true
	l.r.Log.Warn().Msgf("funds.require_cover needs cluster version %d (`behaviour`) on all replicas "+
		"(%s). Until then %s",
		book.IsolationBehaviour, l.r.Peers().Outdated(), until)
}
