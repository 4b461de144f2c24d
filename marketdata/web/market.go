package web

import (
	"cmp"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"exchange/internal/connlimit"
	"exchange/marketdata/bulk"
	"exchange/marketdata/feed"
	"exchange/marketdata/ws"
)

// market is the market as WebSocket and REST clients see it: made from this replica's copy of the
// feed, by whoever follows the feed, never by the loop. As long as nobody asks for anything it does
// not even read.
//
//  1. The first question makes the market, from the feed's first message on.
//  2. While there are WebSocket clients, run follows the feed; a question of REST reads up to what
//     was decided when it came.
//  3. After each slice of messages what was made for a product's channel, encoded once, goes into
//     the queues of all who subscribed to it.
//
// mu guards all of it but the queues. Whoever holds it sees whole commands only.
type market struct {
	Source
	cfg    Settings
	ending sync.Once
	// Tests set these two shorter than the constants of the same meaning.
	subscribeWithin, ahead time.Duration

	mu       sync.Mutex
	market   *ws.Market
	config   ws.Config // of that
	reader   feed.Reader
	reading  bulk.Work
	broken   error
	products map[*ws.Product]*product
	status   map[*client]struct{}
	clients  map[*client]struct{}
	// places has the clients, and standby the connections that came when it was full.
	places, standby connlimit.Table
	waiting         []waiting
	beat            time.Time
	batch           time.Time
	batching        bool // somebody may have subscribed to level2_batch
	// rewinding has all clients that rewind, and some that did. They read under rewindTurn.
	rewinding  []*client
	rewindTurn sync.Mutex

	wake    chan struct{} // a client came
	stop    chan struct{}
	stopped chan struct{}
	started atomic.Bool // run was called
}

// product is who subscribed to a product: to which of its streams, each client once; and to
// the other channels, most of which go by the clock.
type product struct {
	streams map[ws.Set][]*client
	timed   [ws.AllChannels][]*client
	count   [ws.AllChannels]int // of all subscribers, by channel
	batched uint64              // the sequence of the last batch of the ticker
}

// waiting is a client that has seen more of a product than this replica has.
type waiting struct {
	client *client
	entry  entry
	until  time.Time
}

func newMarket(from Source, cfg Settings) *market {
	if from.OutOfDate == nil {
		from.OutOfDate = func() error { return nil }
	}
	return &market{
		Source: from, cfg: cfg, subscribeWithin: subscribeWithin, ahead: aheadPatience,
		places:   connlimit.Table{Most: cfg.MaxConnections, MostEach: cfg.MaxPerAddress},
		standby:  connlimit.Table{Most: cmp.Or(cfg.MaxHTTPConnections, httpMaxPublic)},
		products: map[*ws.Product]*product{}, status: map[*client]struct{}{}, clients: map[*client]struct{}{},
		wake: make(chan struct{}, 1), stop: make(chan struct{}), stopped: make(chan struct{}),
	}
}

// errNotOpen: nothing was listed yet.
var errNotOpen = errors.New("the market has not started on this replica yet: try again in a moment")

// begin makes the market, if there is a feed to make it from. A feed without dates is dated by the
// time of its last message.
func (w *market) begin() error {
	if w.market != nil || w.broken != nil {
		return w.broken
	}
	number, last := w.Decided()
	switch first := w.Feed.FirstAvailable(); {
	case first > 1: // its archive may get the rest
		return fmt.Errorf("this replica has the feed only from message %d on, and the books need all of it: use another replica%s, or raise feed.max_kept_bytes or journal.archive_bytes", first, w.elsewhere())
	case number == 0:
		return errNotOpen
	}
	day, dated := w.Feed.Midnight(1)
	if !dated {
		var of ws.DayOfFirst
		r := w.Feed.NewArchiveReader(1)
		for r.Number() <= number {
			message, err := r.Next()
			if err != nil {
				return fmt.Errorf("message %d of the feed: %w", r.Number(), err)
			}
			of.Add(message)
		}
		day = of.Day(last)
	}
	w.config = ws.Config{Session: w.Session, Day: day, Quote: w.cfg.Quote, Tick: w.Tick, Records: w.cfg.KeptEvents,
		Names: w.Names, ReferencePrice: w.ReferencePrice, Instrument: w.Instrument, MaxQty: w.MaxQty,
		Earlier: w.Earlier, Cancels: w.Cancels}
	w.market = ws.NewMarket(w.config)
	return nil
}

// fail ends the service: a market that has a fault must not be shown.
func (w *market) fail(err error) {
	w.broken = err
	w.Log.Error().Err(err).Msg("market data over WebSocket and REST has ended")
	w.failAll("market data is not available", err.Error())
}

// failAll ends all connections with an error message.
func (w *market) failAll(message, reason string) {
	for c := range w.clients {
		c.fail(message, reason, ws.CloseGoingAway)
	}
}

// pump reads a slice of the feed, and passes on what it did. It calls step for each message, and
// tells whether there is more.
func (w *market) pump(step func()) (more bool, err error) {
	defer w.survive(&err)
	if err := w.begin(); err != nil {
		return false, err
	}
	defer w.distribute()
	for range sliceMessages {
		step()
		if more, err = w.read(); err != nil {
			// what the archive has and could not read is tried again
			if !errors.Is(err, feed.ErrDropped) || w.Feed.FirstAvailable() > w.market.Next() {
				w.fail(err)
			}
			return false, err
		}
		if !more {
			break
		}
	}
	w.passTime()
	return more, nil
}

// survive ends the service where a fault in the program would end the replica. The mutex is held.
func (w *market) survive(err *error) {
	if p := recover(); p != nil {
		logPanic(w.Log, "market data over WebSocket and REST", p)
		*err = errors.New("this replica cannot show the market (see its log): use another one" + w.elsewhere())
		w.fail(*err)
	}
}

// read applies the next message, or ends the last command if there is none. more: there may be
// another one.
func (w *market) read() (more bool, err error) {
	next := w.market.Next()
	if next == w.Feed.Whole() && w.market.Done() < next {
		return true, w.market.Settle()
	}
	if w.reader.Number() != next {
		w.reader = w.Feed.NewArchiveReader(next)
	}
	if err = applyNext(w.market, w.Feed, &w.reader); errors.Is(err, feed.ErrNotYet) {
		return false, nil
	}
	return err == nil, err
}

// applyNext gives a market the reader's next message, with its date.
func applyNext(m *ws.Market, store *feed.Store, r *feed.Reader) error {
	message, err := r.Next()
	if err != nil {
		return err
	}
	if midnight, dated := store.Midnight(m.Next()); dated {
		m.SetDay(midnight)
	}
	return m.Apply(message)
}

// passTime lets the market know how late it is in the log, which goes on without messages.
func (w *market) passTime() {
	if number, time := w.Decided(); w.market.Done() > number {
		w.market.Pass(time)
	}
}

// distribute puts what was made into the subscribers' queues.
func (w *market) distribute() {
	w.market.TakeMixed(func(p *ws.Product, mixed func(ws.Set) []byte) {
		q := w.of(p)
		for streams, clients := range q.streams {
			sendToAll(clients, mixed(streams))
		}
		sendToAll(q.timed[ws.Auction], p.AuctionFrames())
	})
	if w.market.StatusChanged() && len(w.status) > 0 {
		w.sendStatus()
	}
	if len(w.waiting) > 0 {
		w.admitWaiting(time.Now())
	}
}

// queuedProducts is how many products a status message may have to be queued at each change.
const queuedProducts = 256

// sendStatus tells of a change. A long status, which may exceed a queue, waits like a snapshot
// until the client has taken what came before. It then stands for all changes meanwhile.
func (w *market) sendStatus() {
	long := len(w.market.Products()) > queuedProducts
	for c := range w.status {
		if !long {
			c.send(w.market.Status())
			continue
		}
		delete(w.status, c)
		c.entering = append(c.entering, entry{channels: ws.SetOf(ws.Status)})
		c.expectMore()
	}
}

func (w *market) of(p *ws.Product) *product {
	q := w.products[p]
	if q == nil {
		q = &product{streams: make(map[ws.Set][]*client)}
		w.products[p] = q
	}
	return q
}

// current locks the market when everything that was decided before the call is in it. The caller
// unlocks. After an error nothing is locked.
func (w *market) current() error {
	if err := w.OutOfDate(); err != nil {
		return fmt.Errorf("%w: use another replica%s", err, w.elsewhere())
	}
	target, start := w.Feed.Whole(), time.Now()
	for {
		w.mu.Lock()
		step := func() {}
		if len(w.clients) == 0 && time.Since(start) < readPaced {
			step = w.reading.Step
		}
		more, err := w.pump(step)
		if err == nil && w.market.Done() >= target {
			w.reading = bulk.Work{}
			return nil
		}
		w.mu.Unlock()
		waited := time.Since(start)
		switch {
		case errors.Is(err, errNotOpen) && waited < beginPatience:
			time.Sleep(10 * time.Millisecond)
		case err != nil:
			return err
		case waited > readPatience:
			return errors.New("the market is being loaded: try again in a moment")
		case !more:
			time.Sleep(time.Millisecond) // a batch that is being published
		}
	}
}

// run follows the feed as long as there are clients, and does what is due.
func (w *market) run() {
	w.started.Store(true)
	defer close(w.stopped)
	follower, err := w.Feed.Follow()
	if err != nil {
		w.Log.Error().Err(err).Msg("WebSocket clients get no events")
		return
	}
	defer follower.Close()
	ticks, batches := time.Tick(tickEvery), time.Tick(level2BatchEvery)
	for {
		follower.Arm()
		following, more, batching := w.turn()
		if !following {
			follower.Disarm()
		}
		var news, now chan struct{}
		if more {
			now = always
		} else if following {
			news = follower.C
		}
		var batch <-chan time.Time
		if batching {
			batch = batches
		}
		select { // what is due comes before more of the feed
		case <-ticks:
			w.due(time.Now())
			continue
		case <-batch:
			w.sendBatches()
			continue
		case <-w.stop:
			return
		default:
		}
		select {
		case <-now:
		case <-news:
		case <-w.wake:
		case <-ticks:
			w.due(time.Now())
		case <-batch:
			w.sendBatches()
		case <-w.stop:
			return
		}
	}
}

// always is ready.
var always = func() chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}()

// turn reads a slice if somebody waits for events, or if the store is about to drop what was not
// read: when it is half full, and most of that is ahead.
func (w *market) turn() (following, more, batching bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	following = len(w.clients) > 0
	if w.broken != nil || !following && !w.farBehind() {
		return following && w.broken == nil, false, false
	}
	more, err := w.pump(func() {})
	return following, more && err == nil, w.batching
}

// longFeed is from how many messages on the market is kept near the feed's end, also if most of
// them are in the archive: the first client would wait too long for it.
const longFeed = 1 << 24

func (w *market) farBehind() bool {
	first, next := w.Feed.First(), w.Feed.Next()
	if w.Feed.Fill() < 0.5 && next < longFeed {
		return false
	}
	return w.market == nil || next-w.market.Next() > (next-first)/2
}

// due sends what goes by the clock.
func (w *market) due(now time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer w.survive(new(error))
	for c := range w.clients {
		c.ping(now)
	}
	if err := w.OutOfDate(); err != nil {
		w.failAll("the market may be out of date",
			fmt.Sprintf("%v: continue at another replica%s with from_sequence", err, w.elsewhere()))
		return
	}
	if w.market == nil {
		return
	}
	w.passTime()
	if now.Sub(w.beat) >= heartbeatEvery {
		w.beat = now
		w.toAll(ws.Heartbeat, func(p *ws.Product, _ *product) []byte { return w.market.AppendHeartbeat(nil, p) })
	}
	if now.Sub(w.batch) >= tickerBatchEvery {
		w.batch = now
		w.sendTickerBatches()
	}
	w.admitWaiting(now)
}

// sendTickerBatches sends each ticker that has changed since its last batch.
func (w *market) sendTickerBatches() {
	w.toAll(ws.TickerBatch, func(p *ws.Product, q *product) []byte {
		if p.TickerSequence() == q.batched {
			return nil
		}
		q.batched = p.TickerSequence()
		return w.market.AppendTicker(nil, p)
	})
}

// sendBatches sends what came together for level2_batch.
func (w *market) sendBatches() {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer w.survive(new(error))
	w.batching = false
	for p, q := range w.products {
		if len(q.timed[ws.Level2Batch]) > 0 {
			w.batching = true
			w.sendBatch(p, q)
		}
	}
}

func (w *market) sendBatch(p *ws.Product, q *product) {
	sendToAll(q.timed[ws.Level2Batch], w.market.AppendBatch(nil, p))
}

// toAll makes one frame for each product that has subscribers of a channel.
func (w *market) toAll(c ws.Channel, frame func(*ws.Product, *product) []byte) {
	for p, q := range w.products {
		if len(q.timed[c]) > 0 {
			sendToAll(q.timed[c], frame(p, q))
		}
	}
}

func sendToAll(clients []*client, frames []byte) {
	for _, c := range clients {
		c.send(frames)
	}
}
