package server

import "time"

// continuedAt is when the present history began, ns since the Unix epoch; 0: it is the first one.
func (o *outbox) continuedAt() int64 {
	if o.history.IsZero() {
		return 0
	}
	return o.history.UnixNano()
}

// continueHistory is called before the loop turns.
func (r *Replica) continueHistory(history time.Time) {
	o := &r.outbox
	if history.Equal(o.history) {
		return
	}
	o.history = history
	r.log.Warn().Int("replica", r.cfg.ID).Time("since", history).Str("feed_session", o.feedSession()).
		Msg("the cluster continued from a backup, or from a replica that an operator chose: clients may have seen orders and numbers that were lost")
	o.nameStreams(r.market)
	if o.begun != nil {
		o.begun(o.served())
	}
}
