package server

import "time"

// continuedAt returns when the current history began, in ns since the Unix epoch. A restore, a
// forced recovery or a takeover begins a new history. It returns 0 in the cluster's first history.
func (r *Replica) continuedAt() int64 {
	if r.history.IsZero() {
		return 0
	}
	return r.history.UnixNano()
}

// continueHistory switches the replica to the history that began at the given time, with a restore,
// a forced recovery or a takeover. It does nothing if that is already the current history. In a new
// history, the feed session and the OUCH sessions get new ids, so that clients cannot confuse them
// with the sessions of the lost history. continueHistory is called before the replica's main loop
// starts.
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
