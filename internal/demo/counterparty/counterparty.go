// Package counterparty is a trader that can be foreseen, for tests of order management. It reads
// the feed and trades over OUCH, like any other client. The price of an order decides what it gets:
//
//	buy at            sell at           result
//	110 and more      90 and less       filled at once by a resting order, at 110 or 90
//	99 to below 110   above 90 to 101   filled in one trade
//	98 to below 99    above 101 to 102  filled in three trades
//	97 to below 98    above 102 to 103  half filled
//	below 97          above 103         left alone
//
// Only the first order in a side's queue can be traded with. So the better a price, the more it is
// filled, and an order that stays blocks only those that would stay too.
package counterparty

import (
	"context"
	"fmt"
	"math"
	"sync"
	"time"

	"exchange/internal/client"
	"exchange/internal/fixedpoint"
	"exchange/internal/play"
	feed "exchange/marketdata/client"
	"exchange/marketdata/depth"
	"exchange/ouch"
)

// The table, in whole units of the currency: the middle, and each row's distance from it.
const (
	middle      = 100
	quoteAt     = 10
	wholeWithin = 1
	thirdWithin = 2
	halfWithin  = 3
)

// retryAfter is the pause after an order that was rejected or did not trade, as in a halt.
const retryAfter = 100 * time.Millisecond

// Check refuses an instrument that cannot have the table's prices.
func Check(in play.Instrument) error {
	one, status := fixedpoint.Parse([]byte("1"), in.Decimals.Price())
	if status != fixedpoint.Exact || one%in.Tick != 0 || (middle+quoteAt)*one > ouch.MaxPrice {
		return fmt.Errorf("the counterparty of %s needs whole prices up to %d; give the instrument a tick like 0.01",
			in.Symbol, middle+quoteAt)
	}
	return nil
}

// plan is what an order gets: trades of a size, until so much is left. The last trade has the
// remainder.
type plan struct{ size, leave uint64 }

// planFor looks an order up in the table. Parts are whole lots.
func planFor(o depth.Order, in play.Instrument) plan {
	one, lot := fixedpoint.One(in.Decimals.Price()), uint64(in.Lot)
	behind := middle*one - int64(o.Price)
	if o.Side == 'S' {
		behind = -behind
	}
	switch part := func(n uint64) uint64 { return o.Shares / lot / n * lot }; {
	case behind <= wholeWithin*one:
		return plan{size: o.Shares}
	case behind <= thirdWithin*one:
		return plan{size: max(part(3), lot)}
	case behind <= halfWithin*one:
		return plan{size: part(2), leave: o.Shares - part(2)}
	}
	return plan{leave: o.Shares}
}

// progress is an order's plan, and how many trades it has had.
type progress struct {
	plan
	trades int
}

// next returns the size of the next trade with an order that has so much open; 0: there is none.
func (p *progress) next(open uint64) uint64 {
	if rest := open - min(open, p.leave); p.trades >= 2 || rest < p.size {
		return rest
	}
	return p.size
}

// Options of Run.
type Options struct {
	Instrument play.Instrument
	// Session has the OUCH account and its addresses. Feed has the addresses of the ports itch.
	Session client.Options
	Feed    []string
	// Opened is called once, when the exchange has answered the two resting orders.
	Opened func()
}

type trader struct {
	Options
	session *client.OUCHClient

	// The session's lock guards the rest.
	books *depth.Builder
	plans map[uint64]*progress // by order reference
	// quotes has the UserRefNum of each side's resting order, and taker that of the last order that
	// takes liquidity; 0: none is open or under way.
	quotes [2]uint32
	taker  uint32
	// traded is the match number of the taker's last trade, and seen the feed's last one. The book
	// is out of date until the feed has come that far.
	traded, seen uint64
	tookNothing  bool
	pausedUntil  time.Time
	cleared      bool
	orders       []depth.Order
}

var sides = [2]byte{ouch.SideBuy, ouch.SideSell}

// Run trades until the context ends.
func Run(ctx context.Context, o Options) {
	t := &trader{Options: o}
	o.Session.OnReport = t.report
	o.Session.OnSessionEnd = func([]ouch.Request) { t.quotes, t.taker = [2]uint32{}, 0 }
	t.session = client.NewOUCH(o.Session)
	t.beginFeed()
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { t.session.Run(ctx) })
	running.Go(func() { t.follow(ctx) })
	for tick := time.Tick(retryAfter); ; {
		select {
		case <-ctx.Done():
			return
		case <-tick:
			t.session.Do(t.act)
		}
	}
}

func (t *trader) beginFeed() {
	t.books, t.plans, t.traded = depth.NewBuilder(), map[uint64]*progress{}, 0
}

// follow reads one day's feed after the other.
func (t *trader) follow(ctx context.Context) {
	for ctx.Err() == nil {
		soup := feed.Soup{Addresses: t.Feed}
		_ = soup.Run(ctx, func(_ uint64, message []byte) (err error) { // after any end it begins again
			t.session.Do(func(i *ouch.Initiator, now int64) { err = t.take(i, now, message) })
			return err
		})
		t.session.Locked(func(int64) { t.beginFeed() })
		select {
		case <-ctx.Done():
		case <-time.After(retryAfter):
		}
	}
}

func (t *trader) take(i *ouch.Initiator, now int64, message []byte) error {
	change, err := t.books.ApplyBytes(message)
	if err != nil || change.Book == nil || change.Book != t.books.Book(t.Instrument.FeedSymbol) {
		return err
	}
	t.seen = max(t.seen, change.Match)
	delete(t.plans, change.OldRef)
	if change.Left == 0 {
		delete(t.plans, change.Ref)
	} else if p := t.plans[change.Ref]; p != nil && change.Traded() {
		p.trades++
	}
	t.act(i, now)
	return nil
}

func (t *trader) report(i *ouch.Initiator, _ uint64, r *ouch.Report, now int64) {
	ended := r.Type == ouch.Rejected ||
		(r.Type == ouch.Executed || r.Type == ouch.Canceled) && i.Order(r.UserRefNum) == nil
	if r.Type == ouch.Executed {
		t.traded = max(t.traded, r.Match)
		t.tookNothing = t.tookNothing && r.UserRefNum != t.taker
	}
	if ended && (r.Type == ouch.Rejected || r.UserRefNum == t.taker && t.tookNothing) {
		t.pausedUntil = time.Now().Add(retryAfter)
	}
	if ended && r.UserRefNum == t.taker {
		t.taker = 0
	}
	for side, number := range t.quotes {
		if number == r.UserRefNum && (ended || r.Type == ouch.Executed) {
			t.quotes[side] = 0 // act enters a whole one
			_, _ = i.Send(now, &ouch.Request{Type: ouch.CancelOrder, UserRefNum: number})
		}
	}
	t.act(i, now)
	if t.Opened != nil && t.cleared && i.Unanswered() == 0 {
		t.Opened()
		t.Opened = nil
	}
}

// act sends what is due. It has one order at a time that takes liquidity.
func (t *trader) act(i *ouch.Initiator, now int64) {
	if !i.Ready() || time.Now().Before(t.pausedUntil) {
		return
	}
	if !t.cleared { // a demo that continues has the last run's orders
		_, err := i.Send(now, &ouch.Request{Type: ouch.MassCancel, Firm: ouch.MakeFirm(""), Symbol: ouch.MakeSymbol("")})
		t.cleared = err == nil
	}
	one := fixedpoint.One(t.Instrument.Decimals.Price())
	for side, price := range [2]int64{middle - quoteAt, middle + quoteAt} {
		if t.quotes[side] == 0 {
			t.quotes[side] = t.send(i, now, side, t.largest(), uint64(price*one), ouch.TIFDay)
		}
	}
	b := t.books.Book(t.Instrument.FeedSymbol)
	if b == nil || t.taker != 0 || t.seen < t.traded || b.Crossed() {
		return
	}
	for side, letter := range sides {
		t.orders = b.AppendOrders(t.orders[:0], letter)
		if len(t.orders) == 0 {
			continue
		}
		first := t.orders[0]
		if t.plans[first.Ref] == nil {
			t.plans[first.Ref] = &progress{plan: planFor(first, t.Instrument)}
		}
		if size := t.plans[first.Ref].next(first.Shares); size > 0 {
			t.taker = t.send(i, now, 1-side, min(size, t.largest()), uint64(first.Price), ouch.TIFImmediate)
			t.tookNothing = true
			return
		}
	}
}

// largest is the largest quantity of an order, in whole lots.
func (t *trader) largest() uint64 {
	most, lot := uint64(ouch.MaxQuantity), uint64(t.Instrument.Lot)
	if t.Instrument.Decimals != 0 {
		most = min(most*lot, math.MaxInt32)
	}
	return most / lot * lot
}

// send returns the order's UserRefNum; 0: it was not sent, and act tries again.
func (t *trader) send(i *ouch.Initiator, now int64, side int, qty, price uint64, timeInForce byte) uint32 {
	q := client.OUCHOrder(ouch.EnterOrder, "counterparty", uint32(qty), price)
	q.Symbol, q.Side, q.TimeInForce = ouch.MakeSymbol(t.Instrument.FeedSymbol), sides[side], timeInForce
	number, _ := i.Send(now, &q)
	return number
}
