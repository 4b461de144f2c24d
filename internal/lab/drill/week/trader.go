package week

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"

	"exchange/fix"
)

// line is a client's session, over FIX or OUCH. The trader's goroutine calls it without holding the
// trader's lock.
type line interface {
	// connect keeps the session logged on, at whichever replica leads, until disconnect.
	connect() error
	disconnect()
	up() bool
	// resetNumbers forgets the sequence numbers and the stored messages, while disconnected.
	resetNumbers() error
	// clockWasSet is called after each change of week.ahead.
	clockWasSet()
	// enter, cancel and replace also work while the session is down: the request waits.
	enter(o *order)
	// With byNewest, cancel names the order by its last replacement, which may be unanswered.
	cancel(o *order, byNewest bool)
	replace(o *order, price int64)
	// reduce lowers the total quantity of an order that has this price.
	reduce(o *order, price, quantity int64)
	// cancelAll sends a mass cancel. An empty symbol and the side 0 select all orders.
	cancelAll(symbol string, side byte)
	// unanswered counts the requests to which the exchange owes an answer.
	unanswered() int
	// ping asks for an answer that follows all reports so far, and that raises trader.pongs to n.
	ping(n int)
}

// trader is a client: its part in the week, the orders that it has sent, and what it has received.
type trader struct {
	part
	w              *week
	firm, engine   string
	password       string
	ouch, dropCopy bool
	line           line
	maker          *maker // nil: the client sends random orders

	// The drill's goroutine for this trader owns these.
	rng     *rand.Rand
	away    bool
	pings   int
	changes []*order // today's orders that may still be cancelled or replaced
	demands []demand // the cancels and reductions of the present step

	mu      sync.Mutex // guards the rest, which the line's goroutine writes too
	orders  []*order
	waiting map[string]*order // without an answer, by id
	reports []report
	last    map[string]report // that changed an order, by the order's id
	// refusals has the last reason for which a request about an order was refused, by the order's
	// id. That of a mass cancel has the id massCancel.
	refusals map[string]string
	// unsure is true if a jump of the clocks has made the exchange refuse a request.
	unsure  bool
	pongs   int
	trouble string // why the session ended or was refused last
}

func newTrader(w *week, p part, firm, engine string) *trader {
	rng := rand.New(rand.NewPCG(w.o.Seed, uint64(len(w.traders))))
	return &trader{part: p, w: w, firm: firm, engine: engine, rng: rng, waiting: map[string]*order{},
		last: map[string]report{}, refusals: map[string]string{}}
}

func price(units int64) string { return fix.FormatPrice(units) }

// locked calls f under the lock.
func (t *trader) locked(f func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f()
}

// received notes a report. Under mu.
func (t *trader) received(r report) {
	t.reports = append(t.reports, r)
	if r.kind == execRejected {
		t.refuse(r.order, r.text)
		if o := t.waiting[r.order]; o != nil && t.w.o.Drawn {
			o.refused = true
		}
	} else if r.kind != execStatus && (!r.again || r.open < t.last[r.order].open) {
		t.last[r.order] = r
	}
	if r.kind == execNew || r.kind == execRejected {
		delete(t.waiting, r.order)
	}
}

// refuse notes why a request about an order was refused. If the order itself was rejected, that
// reason stays. A request about an order that has ended can only fail, and is not noted. Under mu.
func (t *trader) refuse(id, why string) {
	if last, entered := t.last[id]; last.open > 0 || !entered && t.refusals[id] == "" {
		t.refusals[id] = why
	}
}

// send enters an order, which is of today unless it names a later day.
func (t *trader) send(o order) *order {
	o.client, o.firstDay = t.name, max(o.firstDay, t.w.today)
	o.lastDay = o.firstDay
	if t.w.night {
		o.lastDay++
	}
	if !t.ouch {
		o.account = fmt.Sprintf("%s-FUND-%d", t.firm, 1+t.rng.IntN(9))
	}
	t.locked(func() {
		o.id = fmt.Sprintf("%s/%d", t.name, len(t.orders)+1)
		t.orders, t.waiting[o.id] = append(t.orders, &o), &o
	})
	t.line.enter(&o)
	return &o
}

// randomOrder is a day order near the middle of a busy book. About half of them trade.
func (t *trader) randomOrder() order {
	in := busy[t.rng.IntN(len(busy))]
	return order{
		symbol: in.symbol, side: []byte{buy, sell}[t.rng.IntN(2)], timeInForce: forDay,
		quantity: in.lot * int64(1+t.rng.IntN(40)), price: in.mid + in.tick*int64(t.rng.IntN(13)-6),
	}
}

// request sends one request of the day's mix.
func (t *trader) request() {
	o, kind := t.randomOrder(), t.rng.IntN(100)
	switch {
	case kind < 15 && len(t.changes) > 0:
		t.change()
		return
	case kind < 30:
		o.timeInForce = immediate
	case kind < 35:
		o.hidden = o.symbol != t.w.venue.auctioned // The feed lacks an auction's hidden fills.
	case t.ouch: // its orders all end with the day
	case kind < 45, kind < 55 && t.w.venue.unscheduled:
		o.timeInForce = tillCancelled
	case kind < 55:
		o.timeInForce, o.goodDays = tillDate, t.rng.IntN(3)
		if t.w.today+o.goodDays == fixedDays-1 {
			o.goodDays++ // an operator ends the last day, before its date is over
		}
	}
	if sent := t.send(o); o.timeInForce != immediate {
		t.changes = append(t.changes, sent)
	}
}

// change cancels an order of today, or gives it another price. The order may have been filled.
func (t *trader) change() {
	at := t.rng.IntN(len(t.changes))
	o := t.changes[at]
	t.changes = slices.Delete(t.changes, at, at+1)
	if t.rng.IntN(2) == 0 {
		t.line.cancel(o, false)
		t.demands = append(t.demands, demand{o, 0, "a cancel"})
		return
	}
	in := busy[slices.IndexFunc(busy, func(in instrument) bool { return in.symbol == o.symbol })]
	t.line.replace(o, o.price+in.tick*int64(2*t.rng.IntN(2)-1))
}

const (
	// requestsAtOnce is how many requests a client sends before it waits for the answers. So the
	// clients' requests are mixed.
	requestsAtOnce = 5
	// staleRequests is the day's work of a client that insists. The fewer messages it has received,
	// the fewer attempts might raise the exchange's number to the one that it expects.
	staleRequests = 4
)

// trade does a day's work.
func (t *trader) trade(ctx context.Context) error {
	if t.dropCopy {
		return nil
	}
	if t.maker != nil {
		return t.maker.work(ctx)
	}
	requests := t.w.o.Requests
	if t.habit == insists {
		requests = min(requests, staleRequests)
	}
	t.changes = nil
	for n := 1; n <= requests; n++ {
		t.request()
		if n%requestsAtOnce == 0 {
			if err := t.answered(ctx); err != nil {
				return err
			}
		}
	}
	return t.settle(ctx)
}

// wait is week.wait for something of this client. ok is called under the lock.
func (t *trader) wait(ctx context.Context, what string, ok func() bool) error {
	return t.explain(t.w.wait(ctx, what, func() (done bool) {
		t.locked(func() { done = ok() })
		return done
	}))
}

// explain adds the client's name and its last trouble to an error.
func (t *trader) explain(err error) error {
	if err == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.trouble != "" {
		err = fmt.Errorf("%w (its last connection: %s)", err, t.trouble)
	}
	return fmt.Errorf("%s on %s: %w", t.name, t.engine, err)
}

// answered waits until each order has its answer.
func (t *trader) answered(ctx context.Context) error {
	return t.wait(ctx, "the answers to its orders", func() bool { return len(t.waiting) == 0 })
}

// pingEvery is after how many looks a ping is repeated: its answer may be lost with a connection.
const pingEvery = 50

// settle waits until the client is logged on, the exchange has carried out all its requests, and
// the client has all reports up to then.
func (t *trader) settle(ctx context.Context) error {
	t.pings++
	looks := 0
	err := t.w.wait(ctx, "a logon and all its reports", func() (done bool) {
		t.locked(func() { done = t.pongs >= t.pings })
		if !done && t.line.up() {
			if looks%pingEvery == 0 {
				t.line.ping(t.pings)
			}
			looks++
		}
		return done
	})
	if err != nil {
		return t.explain(err)
	}
	return t.answered(ctx)
}

// arrive logs on, and fetches what the client has missed.
func (t *trader) arrive(ctx context.Context) error {
	if err := t.line.connect(); err != nil {
		return t.explain(err)
	}
	t.away = false
	return t.settle(ctx)
}

// renumber begins at sequence number 1, as the client's own schedule has it do.
func (t *trader) renumber(ctx context.Context) error {
	t.line.disconnect()
	if err := t.line.resetNumbers(); err != nil {
		return t.explain(err)
	}
	return t.arrive(ctx)
}

// view is what the client has received.
func (t *trader) view() view {
	t.mu.Lock()
	defer t.mu.Unlock()
	return view{name: t.name, firm: t.firm, ouch: t.ouch, dropCopy: t.dropCopy, reports: slices.Clone(t.reports)}
}
