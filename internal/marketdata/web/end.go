package web

import (
	"errors"
	"time"

	"exchange/internal/marketdata/ws"
)

const (
	sessionOver   = "the session of the feed is over"
	subscribeAnew = "subscribe again for the next one, without from_sequence"
	// resumePrivate is added to the error text for subscribers of the private WebSocket channel
	// "user". That channel's sequence numbers continue across feed sessions.
	resumePrivate = "; but resume the channel user with from_sequence, or you miss messages"
	// endTimeout is how long the end of a session waits for clients' snapshots and replays to
	// finish.
	endTimeout      = 5 * time.Second
	endPollInterval = 5 * time.Millisecond
)

// endSession sends each client the rest of the feed session, and then the message that the session
// is over. A client whose snapshots or replays do not finish in time gets the error too_old
// instead.
func (w *market) endSession() {
	w.stopFollowing()
	w.readToEnd()
	for until := time.Now().Add(endTimeout); !w.tellEnd() && time.Now().Before(until); {
		time.Sleep(endPollInterval)
	}
	w.close(ws.ErrTooOld.Error(), "the session ended before all of it was sent: "+subscribeAnew)
}

// readToEnd applies the feed session's last messages, and queues the resulting WebSocket frames,
// including those of the channels that send in batches. Afterwards w refuses all requests.
func (w *market) readToEnd() {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer w.survive(new(error))
	if w.market != nil && len(w.readers) > 0 {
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

// tellEnd queues the message that the session is over for each client that has no pending snapshot
// or replay. It returns false if any client still has a pending snapshot or replay.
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

// close ends the service, and disconnects all WebSocket clients. They get an error with the
// message, and with advice on what to do next.
func (w *market) close(message, advice string) {
	w.stopFollowing()
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.broken == nil {
		w.broken = errors.New(message + ": " + advice)
	}
	w.failAll(message, advice)
}

// stopFollowing stops the goroutine in market.run, and waits for it to end.
func (w *market) stopFollowing() {
	w.ending.Do(func() { close(w.stop) })
	if w.started.Load() {
		<-w.stopped
	}
}
