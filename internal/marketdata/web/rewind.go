package web

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"exchange/internal/marketdata/ws"
	"exchange/marketdata/feed"
)

// rewind serves a client that resumes at events which the shared ws.Market no longer has in memory.
// Events can be computed again from the feed. So the client's writer applies the feed, from its
// first message, to a private ws.Market. When the private market has caught up with the shared
// market, the client becomes a normal subscriber.
type rewind struct {
	market *ws.Market
	reader feed.Reader
	unsent bool // true if events remain to be sent; until they are, no further feed message is applied
	err    error
}

const (
	// maxRewinds limits the number of clients for which old events are computed again at the same
	// time, because each needs a copy of all order books.
	maxRewinds = 4
	// rewindMessages is the number of feed messages that are read in one step when old events are
	// rebuilt for a client (see the type rewind). rewindRecords is the number of events that the
	// client's private market holds. It covers the messages of one step, plus those of a command
	// that began in an earlier step, at six events at most for each message.
	rewindMessages = 4096
	rewindRecords  = 6 * (rewindMessages + ws.CommandMessages)
)

// rewinds reports whether old events are being computed again for the client (see the type rewind).
// The caller holds the market's mutex.
func (c *client) rewinds() bool {
	return slices.ContainsFunc(c.entering, func(e entry) bool { return e.rewind != nil })
}

// newRewind prepares to compute old events again for the client, from the start of the feed. It
// fails if the feed's beginning is missing, or if maxRewinds other clients or another client of the
// same address do this already. The caller holds mu.
func (w *market) newRewind(c *client) (*rewind, error) {
	w.rewinding = slices.DeleteFunc(w.rewinding, func(other *client) bool { return other == c || !other.rewinds() })
	sameAddress := func(other *client) bool { return addressOf(other.raw.RemoteAddr()) == addressOf(c.raw.RemoteAddr()) }
	switch {
	case w.Feed.FirstAvailable() > 1:
		return nil, errors.New(cmp.Or(w.Feed.WhyMissing(1), "this replica lacks the feed's beginning"))
	case len(w.rewinding) >= maxRewinds || slices.ContainsFunc(w.rewinding, sameAddress):
		return nil, fmt.Errorf("older events go to %d connections at a time, one for each address", maxRewinds)
	}
	w.rewinding = append(w.rewinding, c)
	cfg := w.config
	cfg.Records = rewindRecords
	return &rewind{market: ws.NewMarket(cfg), reader: w.Feed.NewArchiveReader(1)}, nil
}

// advanceRewind rebuilds the next old events for a resuming client, by applying feed messages to
// the private market of its first pending subscription (see the type rewind). It does nothing if
// that subscription has no private market, or if earlier events are still unsent.
//
// It reads without holding mu. Unless the private market has caught up, it then sleeps for as long
// as the reading took. Only one call reads or sleeps at a time, so all calls together use about
// half a processor.
func (w *market) advanceRewind(c *client) {
	w.mu.Lock()
	if len(c.entering) == 0 || c.entering[0].rewind == nil || c.entering[0].rewind.unsent {
		w.mu.Unlock()
		return
	}
	r, until := c.entering[0].rewind, w.market.Done()
	w.mu.Unlock()

	w.rewindTurn.Lock()
	defer w.rewindTurn.Unlock()
	began := time.Now()
	r.read(w.Feed, until)
	if r.market.Done() < until {
		time.Sleep(time.Since(began))
	}
}

// read applies up to rewindMessages feed messages, and stops before the feed number until. That
// must be the feed number of a command's first message.
func (r *rewind) read(store *feed.Store, until uint64) {
	for end := min(until, r.market.Next()+rewindMessages); r.err == nil && r.market.Next() < end; {
		if err := applyNext(r.market, store, &r.reader); err != nil {
			r.err = unreadable(store, r.market.Next(), err)
		}
	}
	if r.err == nil && r.market.Next() == until {
		r.err = r.market.Settle()
	}
}

// rewound returns the next frames for a pending subscription whose old events are computed again in
// a private market (see the type rewind). done is true if the private market has caught up with the
// shared market. The caller holds mu.
func (w *market) rewound(e *entry) (frames []byte, done bool, err error) {
	r, until := e.rewind, w.market.Done()
	frames, err = r.appendEvents(nil, e)
	if err == nil && !r.unsent && until-r.market.Next() <= rewindMessages {
		r.read(w.Feed, until) // read the rest now, while mu keeps the shared market still
		frames, err = r.appendEvents(frames, e)
	}
	// A product that has had no later event, such as a quiet one, need not wait for the whole feed.
	caughtUp := r.market.Done() == until ||
		e.cursor != nil && e.cursor.Sequence() == e.product.Sequence()
	return frames, !r.unsent && caughtUp, err
}

// appendEvents appends the next frames for the subscription e, which resumes after the sequence
// number e.after. It appends nothing until the private market r.market has reached that sequence
// number.
func (r *rewind) appendEvents(frames []byte, e *entry) ([]byte, error) {
	if r.err != nil {
		return nil, r.err
	}
	if e.cursor == nil {
		p := r.market.Product(e.product.ID)
		if p == nil || p.Book().Locate != e.product.Book().Locate || p.Sequence() < e.after {
			return frames, nil
		}
		cursor, err := r.market.Replay(p, e.channels&resumable, e.after)
		if err == nil && p.Sequence() == e.after && e.channels.Has(ws.Level2) {
			frames, err = r.market.CatchUp(frames, p, e.after)
		}
		if err != nil {
			return nil, err
		}
		e.cursor = &cursor
	}
	frames, sent, err := r.market.Read(frames, e.cursor, replayBytes)
	r.unsent = !sent
	return frames, err
}
