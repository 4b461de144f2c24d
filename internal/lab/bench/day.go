package bench

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/machine"
	"exchange/ouch"
)

// DayOptions says how large a day is.
type DayOptions struct {
	Setup
	Orders   int  // in all
	Open     int  // of them at the end
	Accounts int  // that enter them, each over a connection of its own
	FIX      bool // in place of OUCH
	Progress func(what string)
}

const (
	dayRound = 50_000 // orders between two looks at whether to go on
	dayAhead = 512    // orders under way on a connection
	// dayPatience bounds how long the replicas may take to come to the same state when the orders
	// have ended.
	dayPatience = 5 * time.Minute
	dayCents    = 100_00 // the price of the orders that trade
	// repeatedIDs is how many ids of the day are used again at its end.
	repeatedIDs = 2000
)

// Day enters a day's orders, of which some stay open, and looks at the memory of the replicas then.
// At the end replicas are killed and started again. An order that is refused is an error, and so is
// an id of FIX that is taken a second time after that.
func Day(ctx context.Context, o DayOptions) (*Report, error) {
	o.Durability = "memory"
	r := newReport("day", o.Setup, 3)
	r.Orders = plainOrders
	var cfg config.Config
	c, err := cluster.Start(o.clusterOptions(r.Replicas, func(c *config.Config) {
		clients{fix: o.Accounts, plain: true}.market(c)
		c.Limits = config.Default().Limits
		cfg = *c
	}))
	if err != nil {
		return nil, err
	}
	defer c.Stop()
	all, err := enterDay(ctx, c, o)
	if err != nil {
		return nil, err
	}
	r.Figures = append(r.Figures, all.figure("order_to_report", map[string]any{"orders": o.Orders, "connections": o.Accounts, "in_flight": dayAhead}))
	s, err := daySettled(ctx, c, r.Replicas)
	if err != nil {
		return nil, err
	}
	if got := s.Status(s.Leader); got.Resting != o.Open || got.Orders != uint64(o.Orders) {
		return nil, fmt.Errorf("%d orders were accepted and %d are open; there should be %d and %d", got.Orders, got.Resting, o.Orders, o.Open)
	}
	most := int64(0)
	for _, replica := range s.Replicas {
		most = max(most, machine.Private(replica.Status.PID))
	}
	ids := 0
	if o.FIX {
		ids = min(o.Orders, cfg.IDsInMemory(o.Open))
		r.Notes = append(r.Notes, fmt.Sprintf("%d ids are on disk", s.Status(s.Leader).ClientIDsOnDisk))
	}
	needs := cfg.Needs(o.Open, ids)
	r.Notes = append(r.Notes, fmt.Sprintf("a replica takes %.2f GiB at most, by the formula %.2f GiB", gib(most), gib(needs.Memory)))
	if err := dayRestarts(ctx, c, s, o, r); err != nil || !o.FIX {
		return r, err
	}
	repeated, err := repeatIDs(c, o)
	if err != nil {
		return nil, err
	}
	r.Figures = append(r.Figures, repeated.figure("repeated_id_to_refusal", nil))
	return r, nil
}

func gib(bytes int64) float64 { return float64(bytes) / (1 << 30) }

// daySettled waits until all replicas vote and have the same state.
func daySettled(ctx context.Context, c *cluster.Cluster, replicas int) (cluster.Survey, error) {
	ctx, cancel := context.WithTimeout(ctx, dayPatience)
	defer cancel()
	s, err := c.Client().WaitFor(ctx, c.HTTP(), func(s cluster.Survey) bool {
		leader := s.Status(s.Leader)
		differs := func(r cluster.ReplicaStatus) bool {
			return r.Status.Resting != leader.Resting || r.Status.Orders != leader.Orders
		}
		return leader != nil && s.Voters() == replicas && !slices.ContainsFunc(s.Replicas, differs)
	})
	if err == nil && !s.Agree {
		err = errors.New("the replicas have different states")
	}
	return s, err
}

// enterDay enters the orders by all accounts at once.
func enterDay(ctx context.Context, c *cluster.Cluster, o DayOptions) (*samples, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var done atomic.Int64
	go func() {
		for began, every := time.Now(), time.Tick(10*time.Second); ; {
			select {
			case <-every:
				o.Progress(fmt.Sprintf("%d of %d orders after %.0f s", done.Load(), o.Orders, time.Since(began).Seconds()))
			case <-ctx.Done():
				return
			}
		}
	}()
	return together(o.Accounts, func(i int, _ time.Time, s *samples) error {
		d := dayAccount{o: o, number: i + 1, orders: o.Orders / o.Accounts, done: &done}
		err := d.run(ctx, c, s)
		if err != nil {
			cancel()
		}
		return err
	})
}

// dayAccount enters one account's orders of the day.
type dayAccount struct {
	o                        DayOptions
	number, orders, answered int
	done                     *atomic.Int64 // answers of all accounts
}

// run goes on where it was when a change of leader cuts the connection.
func (d *dayAccount) run(ctx context.Context, c *cluster.Cluster, s *samples) error {
	for retries := 0; ; retries++ {
		var p *pipeline
		err := atLeader(ctx, c, func(file *cluster.File) (err error) {
			p, err = d.dial(file)
			return err
		})
		if err == nil {
			for err == nil && d.answered < d.orders {
				err = cmp.Or(p.run(min(dayRound, d.orders-d.answered), dayAhead, s), ctx.Err())
			}
			p.conn.Close()
		}
		if err == nil || errors.Is(err, errRejected) || ctx.Err() != nil || retries > mostRetries {
			return err
		}
	}
}

// dial connects a client that sends the first order without an answer next. An OUCH client learns
// from the exchange which that is. A FIX client sends orders again that may have been taken: these
// are refused as duplicates.
func (d *dayAccount) dial(file *cluster.File) (p *pipeline, err error) {
	symbol := symbols[(d.number-1)%len(symbols)]
	if d.o.FIX {
		c := newFIXClient(fixSender(d.number), 0)
		if p, err = c.dial(file); err != nil {
			return nil, err
		}
		c.prefix, p.next = "", uint64(d.answered+1)
		p.request = func(dst []byte) []byte { return c.dayOrder(dst, symbol, d.order(int(p.next))) }
		mayBeTaken := d.answered + dayAhead
		p.answers = countFIX(func(m fixMessage) bool { return isNewOrder(m) || d.answered < mayBeTaken && isDuplicate(m) })
	} else {
		c, err := dialOUCH(file, fmt.Sprint("OT", d.number))
		if err != nil {
			return nil, err
		}
		p = c.pipeline
		d.count(int(p.next) - 1 - d.answered)
		p.request = func(dst []byte) []byte { return c.dayOrder(dst, symbol, d.order(int(p.next))) }
		p.answers = c.reports(ouch.Accepted, 0)
	}
	count := p.answers
	p.answers = func(b []byte) (answers, done int, err error) {
		answers, done, err = count(b)
		d.count(answers)
		return answers, done, err
	}
	return p, nil
}

func (d *dayAccount) count(answers int) {
	d.answered += answers
	d.done.Add(int64(answers))
}

// dayOrder is an order of the day, in either protocol.
type dayOrder struct {
	cents           uint64
	sell, immediate bool
}

// order is order n: one that stays open, or one of two that trade with each other.
func (d *dayAccount) order(n int) dayOrder {
	each := d.o.Orders / d.o.Open // of so many orders one stays open
	stay := n / each
	if n%each == 0 {
		return dayOrder{cents: dayCents/2 + uint64(stay%4096)}
	}
	last := n-stay == d.orders-d.orders/each
	sell := (n-stay)%2 == 0
	return dayOrder{cents: dayCents, sell: sell, immediate: last && !sell} // nobody would trade with it
}

func (c *fixClient) dayOrder(dst []byte, symbol string, o dayOrder) []byte {
	side, timeInForce := byte('1'), byte('0')
	if o.sell {
		side = '2'
	}
	if o.immediate {
		timeInForce = '3'
	}
	return c.newOrder(dst, symbol, o.cents, side, timeInForce)
}

func (c *ouchClient) dayOrder(dst []byte, symbol string, o dayOrder) []byte {
	q := ouchOrder(symbol, o.cents)
	clear(q.ClOrdID[:])
	if o.sell {
		q.Side = ouch.SideSell
	}
	if o.immediate {
		q.TimeInForce = ouch.TIFImmediate
	}
	return c.enter(dst, q)
}

func isDuplicate(m fixMessage) bool { return bytes.Contains(m, []byte("\x01103=6\x01")) }

// repeatIDs sends orders of the whole day again, one at a time. Each must be refused.
func repeatIDs(c *cluster.Cluster, o DayOptions) (*samples, error) {
	client, file := newFIXClient(fixSender(1), 0), c.Describe()
	p, err := client.dial(&file)
	if err != nil {
		return nil, err
	}
	defer p.conn.Close()
	s, orders := newSamples(), o.Orders/o.Accounts
	count, taken := min(repeatedIDs, orders), error(nil)
	client.prefix = ""
	p.request = func(dst []byte) []byte {
		p.next += uint64(orders/count - 1)
		return client.dayOrder(dst, symbols[0], dayOrder{cents: dayCents})
	}
	p.answers = countFIX(func(m fixMessage) bool {
		if isNewOrder(m) {
			taken = fmt.Errorf("an id was taken twice: %q", m)
		}
		return isNewOrder(m) || isDuplicate(m)
	})
	err = p.run(count, 1, s)
	return s, cmp.Or(taken, err)
}
