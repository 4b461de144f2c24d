package web

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"exchange/marketdata/feed"
	"exchange/marketdata/ws"
)

// rewind serves a resume whose events the market no longer keeps. Events follow from the feed, so
// the client's writer makes them again, in a market of its own, from the feed's first message on.
// When that market has come as far as the shared one, the client becomes a subscriber there.
type rewind struct {
	market *ws.Market
	reader feed.Reader
	unsent bool // the market has events for the client, and must not read on
	err    error
}

const (
	// maxRewinds bounds the clients that rewind at a time: each has a copy of all books.
	maxRewinds = 4
	// rewindMessages are read at a time. rewindRecords holds their events and those of a command
	// that began before them: a message makes four at most.
	rewindMessages = 4096
	rewindRecords  = 4 * (rewindMessages + ws.CommandMessages)
)

// rewinds tells whether the client has a rewind under way. The market's mutex is held.
func (c *client) rewinds() bool {
	return slices.ContainsFunc(c.entering, func(e entry) bool { return e.rewind != nil })
}

// newRewind gives the client one of the places for rewinds. The mutex is held.
func (w *market) newRewind(c *client) (*rewind, error) {
	w.rewinding = slices.DeleteFunc(w.rewinding, func(other *client) bool { return other == c || !other.rewinds() })
	sameAddress := func(other *client) bool { return addressOf(other.raw.RemoteAddr()) == addressOf(c.raw.RemoteAddr()) }
	switch {
	case w.Feed.FirstAvailable() > 1:
		return nil, errors.New("this replica lacks the feed's beginning")
	case len(w.rewinding) >= maxRewinds || slices.ContainsFunc(w.rewinding, sameAddress):
		return nil, fmt.Errorf("older events go to %d connections at a time, one for each address", maxRewinds)
	}
	w.rewinding = append(w.rewinding, c)
	cfg := w.config
	cfg.Records = rewindRecords
	return &rewind{market: ws.NewMarket(cfg), reader: w.Feed.NewArchiveReader(1)}, nil
}

// advanceRewind reads on for the client's first entry, if that rewinds, without the market's mutex.
// All rewinds together take at most half of a processor.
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

// read applies some of the messages before a number, at which a command begins.
func (r *rewind) read(store *feed.Store, until uint64) {
	for end := min(until, r.market.Next()+rewindMessages); r.err == nil && r.market.Next() < end; {
		r.err = applyNext(r.market, store, &r.reader)
	}
	if r.err == nil && r.market.Next() == until {
		r.err = r.market.Settle()
	}
}

// rewound makes the next piece of an entry that rewinds; done: the shared market goes on from
// there. The mutex is held.
func (w *market) rewound(e *entry) (frames []byte, done bool, err error) {
	r, until := e.rewind, w.market.Done()
	frames, err = r.appendEvents(nil, e)
	if err == nil && !r.unsent && until-r.market.Next() <= rewindMessages {
		r.read(w.Feed, until) // the rest, while the shared market stands still
		frames, err = r.appendEvents(frames, e)
	}
	return frames, !r.unsent && r.market.Done() == until, err
}

// appendEvents appends the next frames behind the entry's sequence number, once that is reached.
func (r *rewind) appendEvents(frames []byte, e *entry) ([]byte, error) {
	if r.err != nil {
		return nil, fmt.Errorf("message %d of the feed: %w", r.market.Next(), r.err)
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
