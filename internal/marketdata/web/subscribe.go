package web

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"exchange/internal/marketdata/ws"
)

// A subscription starts in these steps:
//
//  1. market.subscribe checks the whole request, and makes one entry (a pending subscription) for
//     each product. It answers with the list of the client's subscriptions.
//  2. If the client resumes at a sequence number that this replica has not reached, the entry waits
//     in market.waiting. Otherwise it goes into client.entering.
//  3. The client's writer calls market.more, which queues the entry's snapshot or replay part by
//     part.
//  4. After the last part, market.join adds the client to the product's subscribers before the
//     mutex is released. So no event is lost or repeated.
//
// Some entries for the channels "full" and "matches" go live in step 1. See client.beginsAtOnce.

// refusal is the error that a client gets for a refused request.
type refusal struct{ message, reason string }

// request executes a subscribe or unsubscribe request. If it returns a refusal, no part of the
// request has taken effect.
func (w *market) request(c *client, q *ws.Request) (bad *refusal) {
	// The first subscriber of a long day waits for the books, because libraries do not try again.
	if err := w.currentWithin(subscriberTimeout); err != nil {
		return &refusal{"no subscription is possible now", err.Error()}
	}
	defer w.mu.Unlock()
	if c.gone {
		return nil
	}
	if q.Subscribe {
		return w.subscribe(c, q)
	}
	for _, item := range q.Items {
		for _, s := range c.subscribed() {
			if s.channel == item.Channel && (len(item.Products) == 0 || slices.Contains(item.Products, s.product.ID)) {
				w.leave(c, s)
			}
		}
	}
	c.send(w.market.AppendSubscriptions(nil, &c.subscriptions))
	return nil
}

// subscription is a channel with a product. For the channel "status", product is nil.
type subscription struct {
	channel ws.Channel
	product *ws.Product
}

// subscribed returns a copy of the client's subscriptions.
func (c *client) subscribed() (all []subscription) {
	c.subscriptions.Each(func(channel ws.Channel, p *ws.Product) { all = append(all, subscription{channel, p}) })
	return all
}

// entry is a client's pending subscription to some channels of one product. The client's writer
// asks for the entry's snapshot or replay only after it has written the earlier frames. So even a
// long answer is sent at the speed at which the client reads.
//
// All channels of an entry go live at the same moment, so that no channel overtakes events that
// still have to be replayed.
type entry struct {
	product  *ws.Product // nil for the channel "status"
	channels ws.Set
	resume   bool // true if the client resumes; the field after has its last sequence number
	after    uint64
	cursor   *ws.Cursor // position in the replay of the missed events, or nil
	rewind   *rewind    // if not nil, rebuilds from the feed the missed events that are no longer kept
}

// withEvents is the set of channels that send single events. resumable is the set of channels that
// can resume after a sequence number. onDemand is the set of channels for which the market makes
// frames only while they have subscribers.
const (
	withEvents = ws.Set(1<<ws.Full | 1<<ws.Matches)
	resumable  = withEvents | 1<<ws.Level2
	onDemand   = ws.Streams | 1<<ws.Level2Batch | 1<<ws.Auction
)

// subscribe executes a subscribe request. It checks the whole request before it changes any
// subscription.
func (w *market) subscribe(c *client, q *ws.Request) *refusal {
	entries, bad := w.wanted(c, q)
	if bad != nil {
		return bad
	}
	bad = w.checkResume(q, entries)
	if bad != nil {
		return bad
	}
	waits := make([]bool, len(entries))
	for i := range entries {
		entries[i].resume, entries[i].after = q.Resume, q.After
		if q.Resume {
			waits[i], bad = w.prepare(c, &entries[i])
			if bad != nil {
				return bad
			}
		}
	}
	w.readers[c] = struct{}{}
	signal(w.wake)
	var begun []byte
	for i, e := range entries {
		for channel := range ws.Channel(ws.AllChannels) {
			if e.channels.Has(channel) {
				w.leave(c, subscription{channel, e.product})
				c.subscriptions.Add(channel, e.product)
			}
		}
		switch {
		case waits[i]:
			w.waiting = append(w.waiting, waiting{c, e, time.Now().Add(w.ahead)})
		case c.beginsAtOnce(&e):
			frames, _, _ := w.enter(c, &e) // only a resume can fail or need several calls
			begun = append(begun, frames...)
			w.join(c, &e)
		default:
			c.entering = append(c.entering, e)
		}
	}
	c.send(append(w.market.AppendSubscriptions(nil, &c.subscriptions), begun...))
	c.expectMore()
	return nil
}

// beginsAtOnce reports whether a pending subscription must go live together with the answer to its
// request. A client of the channels "full" or "matches" may get that answer, then request the book
// over REST, and expect every event after that book. So these channels must be live by the time of
// the answer.
//
// That is not needed if the subscription begins with a snapshot or a replay, which shows the client
// where its events begin. Nor may a subscription overtake an earlier pending one for the same
// product.
func (c *client) beginsAtOnce(e *entry) bool {
	return !e.resume && e.channels&withEvents != 0 && !e.channels.Has(ws.Level2) && !e.channels.Has(ws.Level2Batch) &&
		!slices.ContainsFunc(c.entering, func(earlier entry) bool { return earlier.product == e.product })
}

// wanted returns one pending subscription for each product, with the channels that the request
// starts. It leaves out channels that the client already has, with two exceptions. Subscribing
// again to "level2" or "level2_batch" gives a new snapshot. A request to resume restarts the
// resumable channels at its sequence number.
func (w *market) wanted(c *client, q *ws.Request) (entries []entry, bad *refusal) {
	var unknown []string
	count := c.subscriptions.Count()
	at := map[*ws.Product]int{}
	add := func(channel ws.Channel, p *ws.Product) {
		has := c.subscriptions.Has(channel, p)
		if has && channel != ws.Level2 && channel != ws.Level2Batch && !(q.Resume && resumable.Has(channel)) {
			return
		}
		i, there := at[p]
		if !there {
			i = len(entries)
			at[p] = i
			entries = append(entries, entry{product: p})
		}
		if !has && !entries[i].channels.Has(channel) {
			count++
		}
		entries[i].channels |= ws.SetOf(channel)
	}
	for _, item := range q.Items {
		if item.Channel == ws.Status {
			add(ws.Status, nil)
		}
		for _, id := range item.Products {
			p := w.market.Product(id)
			if p == nil {
				unknown = append(unknown, id[:min(len(id), 32)])
				continue
			}
			add(item.Channel, p)
			if count > w.cfg.MaxSubscriptions {
				return nil, &refusal{"too many subscriptions",
					fmt.Sprintf("one connection may have %d: use another one", w.cfg.MaxSubscriptions)}
			}
		}
	}
	if len(unknown) > 0 {
		return nil, &refusal{"unknown product", fmt.Sprintf("%s: GET /products lists all",
			strings.Join(unknown[:min(len(unknown), 8)], ", "))}
	}
	return entries, nil
}

// prepare checks that a pending subscription can resume after its sequence number. If missed events
// must be replayed, it sets e.cursor or e.rewind. It returns true if the subscription must wait,
// because this replica has not yet reached that sequence number. Channels that only show the latest
// value need no preparation.
func (w *market) prepare(c *client, e *entry) (waits bool, bad *refusal) {
	var err error
	switch {
	case e.channels&resumable == 0:
	case e.channels&withEvents == 0:
		_, err = w.market.CatchUp(nil, e.product, e.after)
	case e.after == e.product.Sequence():
	default:
		var cursor ws.Cursor
		if cursor, err = w.market.Replay(e.product, e.channels&resumable, e.after); err == nil {
			e.cursor = &cursor
		} else if tooOld := err; errors.Is(err, ws.ErrTooOld) {
			e.rewind, err = w.newRewind(c)
			if err != nil {
				err = fmt.Errorf("%w, or ask another replica: %w", tooOld, err)
			}
		}
	}
	switch {
	case errors.Is(err, ws.ErrNotYet):
		return true, nil
	case err != nil:
		return false, &refusal{ws.ErrTooOld.Error(), err.Error()}
	}
	return false, nil
}

// more queues the next part of the snapshot or replay for the client's first pending subscription.
// After the last part, the client becomes a live subscriber. The goroutine that writes to the
// client calls it.
func (w *market) more(c *client) {
	w.advanceRewind(c)
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(c.entering) == 0 || w.market == nil || c.gone {
		return
	}
	frames, done, err := w.enter(c, &c.entering[0])
	if err != nil {
		c.fail(ws.ErrTooOld.Error(), err.Error(), ws.ClosePolicy)
		return
	}
	c.give(frames)
	if done {
		e := c.entering[0]
		c.entering = slices.Delete(c.entering, 0, 1)
		w.join(c, &e)
	}
	if len(c.entering) > 0 {
		c.expectMore()
	}
}

// enter returns the next part of a pending subscription's snapshot or replay. The result done is
// true if the live frames can follow this part.
func (w *market) enter(c *client, e *entry) (frames []byte, done bool, err error) {
	m, p, rest := w.market, e.product, e.channels
	// Prepare the replay again, because new events may have come since the request.
	if e.resume && e.cursor == nil && e.rewind == nil && p != nil {
		if _, bad := w.prepare(c, e); bad != nil {
			return nil, false, errors.New(bad.reason)
		}
	}
	if e.cursor != nil || e.rewind != nil {
		if e.rewind != nil {
			frames, done, err = w.rewound(e)
		} else {
			frames, done, err = m.Read(nil, e.cursor, replayBytes)
		}
		if !done || err != nil {
			return frames, false, err
		}
		rest &^= resumable
	}
	if rest.Has(ws.Matches) && !e.resume {
		frames = m.AppendLastMatch(frames, p)
	}
	if rest.Has(ws.Level2) && e.resume {
		frames, err = m.CatchUp(frames, p, e.after)
	} else if rest.Has(ws.Level2) {
		frames = append(frames, m.Snapshot(p)...)
	}
	if rest.Has(ws.Level2Batch) {
		w.sendBatch(p, w.of(p)) // flush the batch, so that the next batch starts at this snapshot
		frames = append(frames, m.Snapshot(p)...)
	}
	for _, channel := range []ws.Channel{ws.Ticker, ws.TickerBatch} {
		if rest.Has(channel) {
			frames = m.AppendTicker(frames, p)
		}
	}
	if rest.Has(ws.Auction) {
		frames = m.AppendAuction(frames, p)
	}
	if rest.Has(ws.Status) {
		frames = m.Status() // the channel "status" is never combined with another channel here
	}
	return frames, err == nil, err
}

// join makes the client a live subscriber of the channels of a pending subscription.
func (w *market) join(c *client, e *entry) {
	if e.product == nil {
		w.status[c] = struct{}{}
		return
	}
	q := w.of(e.product)
	q.move(c, c.streams[e.product], c.streams[e.product]|e.channels&ws.Streams)
	for channel := range ws.Channel(ws.AllChannels) {
		if !e.channels.Has(channel) {
			continue
		}
		q.count[channel]++
		if q.count[channel] == 1 && onDemand.Has(channel) {
			w.market.Want(e.product, channel, true)
		}
		if !ws.Streams.Has(channel) {
			q.timed[channel] = append(q.timed[channel], c)
		}
		w.batching = w.batching || channel == ws.Level2Batch
	}
	c.streams[e.product] |= e.channels & ws.Streams
}

// move moves a client between two groups of q.streams, which groups the product's subscribers by
// their set of channels. The empty set means no group.
func (q *product) move(c *client, from, to ws.Set) {
	if from == to {
		return
	}
	if from != 0 {
		q.streams[from] = without(q.streams[from], c)
		if len(q.streams[from]) == 0 {
			delete(q.streams, from)
		}
	}
	if to != 0 {
		q.streams[to] = append(q.streams[to], c)
	}
}

// without removes a client from a list, and may reorder the list.
func without(all []*client, c *client) []*client {
	i := slices.Index(all, c)
	if i < 0 {
		return all
	}
	last := len(all) - 1
	all[i], all[last] = all[last], nil
	return all[:last]
}

// leave ends a subscription, whether it is live or has not gone live yet.
func (w *market) leave(c *client, s subscription) {
	if !c.subscriptions.Remove(s.channel, s.product) {
		return
	}
	if s.channel == ws.Status {
		delete(w.status, c)
	}
	gone := func(e *entry) (empty, had bool) { // removes the channel from a pending subscription
		if e.product != s.product || !e.channels.Has(s.channel) {
			return false, false
		}
		e.channels &^= ws.SetOf(s.channel)
		if e.cursor != nil {
			e.cursor.Drop(s.channel)
		}
		return e.channels == 0, true
	}
	for i := range c.entering {
		if empty, had := gone(&c.entering[i]); had {
			if empty {
				c.entering = slices.Delete(c.entering, i, i+1)
			}
			return
		}
	}
	for i := range w.waiting {
		if w.waiting[i].client != c {
			continue
		}
		if empty, had := gone(&w.waiting[i].entry); had {
			if empty {
				w.waiting = slices.Delete(w.waiting, i, i+1)
			}
			return
		}
	}
	if s.product == nil {
		return
	}
	q := w.of(s.product)
	q.count[s.channel]--
	if q.count[s.channel] == 0 && onDemand.Has(s.channel) {
		w.market.Want(s.product, s.channel, false)
	}
	if !ws.Streams.Has(s.channel) {
		q.timed[s.channel] = without(q.timed[s.channel], c)
		return
	}
	left := c.streams[s.product] &^ ws.SetOf(s.channel)
	q.move(c, c.streams[s.product], left)
	c.streams[s.product] = left
	if left == 0 {
		delete(c.streams, s.product)
	}
}

// admitWaiting starts the pending subscriptions that were waiting for this replica to reach their
// sequence number. If a subscription has waited too long or cannot resume, admitWaiting ends it,
// and sends the client an error.
func (w *market) admitWaiting(now time.Time) {
	all := w.waiting
	w.waiting = nil
	for _, k := range all {
		waits, bad := w.prepare(k.client, &k.entry)
		switch {
		case bad == nil && !waits:
			k.client.entering = append(k.client.entering, k.entry)
			k.client.expectMore()
			continue
		case bad == nil && now.Before(k.until):
			w.waiting = append(w.waiting, k)
			continue
		case bad == nil:
			p := k.entry.product
			bad = &refusal{ws.ErrNotYet.Error(), fmt.Sprintf("%s is at sequence %d here, not at %d, "+
				"and did not get there in %v: is it of this session?", p.ID, p.Sequence(), k.entry.after, w.ahead)}
		}
		for channel := range ws.Channel(ws.AllChannels) {
			if k.entry.channels.Has(channel) {
				k.client.subscriptions.Remove(channel, k.entry.product)
			}
		}
		k.client.send(ws.AppendError(nil, bad.message, bad.reason))
		k.client.send(w.market.AppendSubscriptions(nil, &k.client.subscriptions))
	}
}

// remove ends all subscriptions of a client, and frees its connection slot.
func (w *market) remove(c *client) {
	w.mu.Lock()
	defer w.mu.Unlock()
	c.slot.Leave()
	delete(w.clients, c)
	delete(w.readers, c)
	c.gone = true
	for _, s := range c.subscribed() {
		w.leave(c, s)
	}
}
