package web

import (
	"errors"
	"time"

	"exchange/marketdata/ws"
)

const (
	sessionOver   = "the session of the feed is over"
	subscribeAnew = "subscribe again for the next one, without from_sequence"
	// resumePrivate is for subscribers of the private channel, whose sequence has no sessions.
	resumePrivate = "; but resume the channel user with from_sequence, or you miss messages"
	// endPatience is how long the end of a session waits for a client's snapshots and replays.
	endPatience = 5 * time.Second
	endLook     = 5 * time.Millisecond
)

// endSession sends each client the rest of the session, and then its end. A client that has not
// got all of it in time is told that instead.
func (w *market) endSession() {
	w.stopFollowing()
	w.readToEnd()
	for until := time.Now().Add(endPatience); !w.tellEnd() && time.Now().Before(until); {
		time.Sleep(endLook)
	}
	w.close(ws.ErrTooOld.Error(), "the session ended before all of it was sent: "+subscribeAnew)
}

// readToEnd queues what the session's last messages did, also for the channels that send batches.
// No subscription is taken after that.
func (w *market) readToEnd() {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer w.survive(new(error))
	if w.market != nil && len(w.clients) > 0 {
		for more := true; more; {
			var err error
			if more, err = w.pump(func() {}); err != nil {
				w.failAll("market data is not available", err.Error())
			}
		}
		for p, q := range w.products {
			w.sendBatch(p, q)
		}
		w.sendTickerBatches()
	}
	if w.broken == nil {
		w.broken = errors.New(sessionOver + ": " + subscribeAnew)
	}
}

// tellEnd puts the end of the session behind what waits for each client that lacks nothing else,
// and tells whether all clients have it.
func (w *market) tellEnd() (all bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	all = true
	for c := range w.clients {
		if len(c.entering) > 0 {
			all = false
			continue
		}
		advice := subscribeAnew
		if c.hasPrivate.Load() {
			advice += resumePrivate
		}
		c.finish(ws.AppendClose(ws.AppendError(nil, sessionOver, advice), ws.CloseGoingAway, sessionOver))
	}
	return all
}

// close ends the service and says so to all clients.
func (w *market) close(what, then string) {
	w.stopFollowing()
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.broken == nil {
		w.broken = errors.New(what + ": " + then)
	}
	w.failAll(what, then)
}

// stopFollowing ends run.
func (w *market) stopFollowing() {
	w.ending.Do(func() { close(w.stop) })
	if w.started.Load() {
		<-w.stopped
	}
}
