package server

import "time"

// continuedAt returns when the present history began, ns since the Unix epoch; 0: it is the first.
func (r *Replica) continuedAt() int64 {
	if r.history.IsZero() {
		return 0
	}
	return r.history.UnixNano()
}

// continueHistory is called before the loop turns.
func (r *Replica) continueHistory(history time.Time) {
	if history.Equal(r.history) {
		return
	}
	r.history = history
	r.log.Warn().Time("since", history).Str("feed_session", r.feedSession()).
		Msg("the cluster began a new history, by a restore, --continue-from or a takeover: clients may have seen " +
			"orders and sequence numbers that were lost")
	r.namePeriods()
	if r.outbox.FeedBegun != nil {
		r.outbox.FeedBegun()
		r.feed.Await()
	}
}
