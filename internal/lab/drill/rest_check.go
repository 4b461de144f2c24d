package drill

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"exchange/book"
	"exchange/internal/client/rest"
	"exchange/internal/cluster"
	"exchange/internal/fixedpoint"
)

// The checks of a REST client:
//
//  1. After each run it reads the new items of its lists of orders and fills. The exchange keeps
//     only the newest ones.
//  2. When all clients have stopped, and again when all orders are cancelled, each balance must be
//     the deposit plus the fills, and each hold must be what the open orders need.
//  3. The listed orders must be exactly the acknowledged ones, and their fills must fit them.
//  4. The fills go to rules.go with those of the other clients, which compares them with the feed.

// restRecord is what a REST client was told.
type restRecord struct {
	name         string
	acknowledged map[string]operation // by order id
	rejected     map[string]int       // by reason
	listed       map[string]bool      // order ids
	fills        map[restFillID]rest.Fill
	newest       time.Time // of the listed orders and fills

	lost, doubled, unbalanced findings
}

type restFillID struct {
	trade uint64
	order string
}

func newRESTRecord(name string) restRecord {
	return restRecord{name: name, acknowledged: map[string]operation{}, rejected: map[string]int{},
		listed: map[string]bool{}, fills: map[restFillID]rest.Fill{}}
}

// readRESTLists is step 1 for all clients.
func (s *scene) readRESTLists(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.Patience)
	defer cancel()
	for _, l := range s.restLoads {
		if err := l.readLists(ctx); err != nil {
			return fmt.Errorf("client %s: %w", l.name, err)
		}
	}
	return nil
}

// readLists reads the orders first, so no fill is older than the newest order without being read.
func (l *restLoad) readLists(ctx context.Context) error {
	query := url.Values{"status": {"all"}}
	if !l.newest.IsZero() {
		query.Set("start_date", l.newest.Format(time.RFC3339Nano))
	}
	orders, err := l.client.Orders(ctx, query)
	if err != nil {
		return err
	}
	query.Del("status")
	fills, err := l.client.Fills(ctx, query)
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, o := range orders {
		l.listed[o.ID] = true
		if o.CreatedAt.After(l.newest) {
			l.newest = o.CreatedAt
		}
	}
	now := map[restFillID]bool{}
	for _, f := range fills {
		id := restFillID{f.TradeID, f.OrderID}
		if now[id] {
			l.doubled.fault("match %d of order %s is listed twice", f.TradeID, f.OrderID)
		}
		l.fills[id], now[id] = f, true
	}
	return err
}

// auditREST is step 2, perhaps after it has cancelled the clients' orders. Nobody may be trading.
func (s *scene) auditREST(ctx context.Context, cancelFirst bool) error {
	for _, l := range s.restLoads {
		if err := l.audit(ctx, cancelFirst); err != nil {
			return fmt.Errorf("client %s: %w", l.name, err)
		}
	}
	return nil
}

func (l *restLoad) audit(ctx context.Context, cancelFirst bool) error {
	if cancelFirst {
		if _, err := l.client.CancelAll(ctx, ""); err != nil {
			return err
		}
	}
	if err := l.readLists(ctx); err != nil {
		return err
	}
	open, err := l.client.Orders(ctx, nil)
	if err != nil {
		return err
	}
	accounts, err := l.client.Accounts(ctx)
	if err == nil {
		l.compareBalances(accounts, open)
	}
	return err
}

// units reads a decimal in units of 10^-places; -1: it is no such number.
func units(text string, places int) int64 {
	if n, status := fixedpoint.Parse([]byte(text), places); status == fixedpoint.Exact {
		return n
	}
	return -1
}

func symbolOf(product string) string { return strings.TrimSuffix(product, "-"+restCurrency) }

// compareBalances counts every currency with loadPlaces decimals.
func (c *restRecord) compareBalances(accounts []rest.Account, open []rest.Order) {
	one, moved, held := fixedpoint.One(loadPlaces), map[string]int64{}, map[string]int64{}
	for _, f := range c.fills {
		bought := units(f.Size, 0)
		if f.Side == "sell" {
			bought = -bought
		}
		moved[symbolOf(f.ProductID)] += bought * one
		moved[restCurrency] -= bought * units(f.Price, loadPlaces)
	}
	for _, o := range open {
		if left := units(o.Size, 0) - units(o.FilledSize, 0); o.Side == "sell" {
			held[symbolOf(o.ProductID)] += left * one
		} else {
			held[restCurrency] += left * units(o.Price, loadPlaces)
		}
	}
	for _, currency := range append([]string{restCurrency}, cluster.ActiveSymbols...) {
		var got rest.Account
		if at := slices.IndexFunc(accounts, func(a rest.Account) bool { return a.Currency == currency }); at >= 0 {
			got = accounts[at]
		}
		text := func(n int64) string { return fixedpoint.Format(n, loadPlaces, 0) }
		balance, hold := units(restDeposit, loadPlaces)+moved[currency], held[currency]
		want := rest.Account{Currency: currency, Balance: text(balance), Hold: text(hold), Available: text(balance - hold)}
		if got != want {
			c.unbalanced.fault("its account is %+v; its fills and open orders make %+v", got, want)
		}
	}
}

// judge is steps 3 and 4.
func (c *restRecord) judge(r *Report, fault func(string, ...any)) {
	for id := range c.listed {
		if _, known := c.acknowledged[id]; !known {
			c.doubled.fault("order %s is listed, and no answer has named it", id)
		}
	}
	var wrong findings
	filled, taking := map[string]int64{}, map[string]uint64{}
	for _, f := range c.fills {
		qty, price := units(f.Size, 0), units(f.Price, loadPlaces)
		r.fills = append(r.fills, fill{match: f.TradeID, qty: qty, price: price})
		r.Trades, r.Volume, filled[f.OrderID] = r.Trades+1, r.Volume+qty, filled[f.OrderID]+qty
		if f.Liquidity == "T" {
			taking[f.OrderID] = f.TradeID
		}
		done, known := c.acknowledged[f.OrderID]
		if o := done.order; known && (symbolOf(f.ProductID) != o.symbol || f.Side != restSides[o.side] ||
			o.side == book.Buy && price > o.price || o.side == book.Sell && price < o.price) {
			wrong.fault("the fill %+v does not fit its order %+v", f, o)
		}
	}
	for id, done := range c.acknowledged {
		if !c.listed[id] {
			c.lost.fault("order %s was acknowledged, and is in no list", id)
		}
		if filled[id] > done.order.qty {
			c.doubled.fault("order %s for %d has fills of %d", id, done.order.qty, filled[id])
		}
		if match := taking[id]; match != 0 { // only a match tells which command an order was
			r.placed = append(r.placed, placed{operation: done, match: match})
		}
	}
	for why, n := range c.rejected {
		r.Rejected, r.RejectedFor[why] = r.Rejected+n, r.RejectedFor[why]+n
	}
	r.Acknowledged, r.RESTOrders = r.Acknowledged+len(c.acknowledged), r.RESTOrders+len(c.acknowledged)
	r.RESTFills, r.RuleFaults = r.RESTFills+len(c.fills), r.RuleFaults+wrong.count
	r.Lost, r.Doubled, r.BalanceFaults = r.Lost+c.lost.count, r.Doubled+c.doubled.count, r.BalanceFaults+c.unbalanced.count
	for _, text := range slices.Concat(c.lost.faults, c.doubled.faults, c.unbalanced.faults, wrong.faults) {
		fault("%s: %s", c.name, text)
	}
}
