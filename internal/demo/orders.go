package demo

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"net/url"
	"slices"
	"sync"
	"time"

	"exchange/internal/client/rest"
	"exchange/internal/fixedpoint"
)

const (
	ordersShown   = 100 // the newest ones, beside all that are open
	ordersWaiting = 50  // requests that are not sent yet
	ordersPoll    = 100 * time.Millisecond
	// readPatience bounds the wait for a list. Without a leader the last one is shown.
	readPatience = 4 * time.Second
	// places is the most decimals that a price or a quantity has.
	places = 8
)

// order is an order as the routes /demo/order and /demo/orders have it.
type order struct {
	ID       string      `json:"id"`   // the client_oid, if it has one
	Side     string      `json:"side"` // buy, sell
	Symbol   string      `json:"symbol"`
	Quantity json.Number `json:"quantity"`
	Price    string      `json:"price"` // empty: a market order
	Filled   json.Number `json:"filled"`
	Average  string      `json:"average"` // price of what was filled
	State    string      `json:"state"`   // sent, open, filled, cancelled, rejected
	Reason   string      `json:"reason"`  // why it was cancelled or rejected

	made time.Time
}

// orderList is the answer of /demo/orders.
type orderList struct {
	Version uint64  `json:"version"`
	Orders  []order `json:"orders"` // the newest first
}

// orderRoutes turns the demo's routes for orders into REST requests of the page's firm. The page
// itself does not use them. Any goroutine may call the methods.
type orderRoutes struct {
	client *rest.Client
	prefix string                     // of ids, where an earlier demo may have used them
	queue  chan func(context.Context) // run sends the requests in this order

	mu       sync.Mutex
	next     int
	unlisted []*order // sent or rejected, so the exchange may not list them; the oldest first

	reading sync.Mutex // is taken before mu, and guards the rest
	listed  []order
	shown   orderList
}

// newOrderRoutes tries the replicas in their order. lasts: an earlier demo may have traded here.
func newOrderRoutes(key rest.Key, replicas []string, lasts bool) *orderRoutes {
	r := &orderRoutes{client: rest.New(key, replicas...), queue: make(chan func(context.Context), ordersWaiting),
		shown: orderList{Version: 1, Orders: []order{}}}
	if lasts {
		r.prefix = fmt.Sprintf("%x-", time.Now().Unix())
	}
	return r
}

// forget drops the orders of a market that was reset.
func (r *orderRoutes) forget() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.next, r.unlisted = 0, nil
}

// run sends the requests until the context ends.
func (r *orderRoutes) run(ctx context.Context) {
	for {
		select {
		case request := <-r.queue:
			request(ctx)
		case <-ctx.Done():
			return
		}
	}
}

func (r *orderRoutes) send(request func(context.Context)) error {
	select {
	case r.queue <- request:
		return nil
	default:
		return fmt.Errorf("%d requests wait for the exchange; try again when it has a leader", ordersWaiting)
	}
}

// products returns the symbols of the instruments by their product ids.
func (r *orderRoutes) products(ctx context.Context) (map[string]string, error) {
	return productsOf(ctx, r.client)
}

func productsOf(ctx context.Context, client *rest.Client) (map[string]string, error) {
	var all []struct {
		ID, Symbol string
		Base       string `json:"base_currency"`
	}
	_, err := client.Do(ctx, "GET", "/products", nil, &all)
	symbols := map[string]string{}
	for _, p := range all {
		base, _ := url.PathUnescape(p.Base) // the exchange has escaped it
		symbols[p.ID] = cmp.Or(p.Symbol, base)
	}
	return symbols, err
}

// enter sends an order. Without a leader the order waits, and is sent when there is one.
func (r *orderRoutes) enter(o order) error {
	ctx, cancel := context.WithTimeout(context.Background(), readPatience)
	defer cancel()
	symbols, err := r.products(ctx)
	if err != nil {
		return err
	}
	// The firm's orders may trade with each other, so that one visitor can play both sides.
	request := rest.NewOrder{Side: o.Side, Size: string(o.Quantity), Price: o.Price, TimeInForce: "DAY", STP: "none"}
	for id, symbol := range symbols {
		if symbol == o.Symbol || id == o.Symbol {
			request.ProductID = id
		}
	}
	const needed = "above 0 is needed, with at most %d digits after the point"
	switch {
	case request.ProductID == "":
		return fmt.Errorf("no instrument %q", o.Symbol)
	case tidy(string(o.Quantity)) == "":
		return fmt.Errorf("quantity %s: a number "+needed, o.Quantity, places)
	case o.Side != "buy" && o.Side != "sell":
		return fmt.Errorf("side %q: buy or sell", o.Side)
	case o.Price == "":
		request.Type = "market"
	case tidy(o.Price) == "":
		return fmt.Errorf("price %q: a decimal "+needed, o.Price, places)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.next++
	request.ClientOID = fmt.Sprintf("P%s%d", r.prefix, r.next)
	sent := &order{ID: request.ClientOID, Side: o.Side, Symbol: o.Symbol, Quantity: o.Quantity, Price: tidy(o.Price),
		Filled: "0", State: "sent", made: time.Now()}
	err = r.send(func(ctx context.Context) {
		_, err := r.client.Create(ctx, request)
		if refused, is := errors.AsType[*rest.Error](err); is {
			r.mu.Lock()
			defer r.mu.Unlock()
			sent.State, sent.Reason = "rejected", refused.Message
		}
	})
	if err == nil {
		r.unlisted = append(r.unlisted[max(len(r.unlisted)+1-ordersShown, 0):], sent)
	}
	return err
}

// tidy writes a price with at least two decimals; empty: it is no decimal above 0.
func tidy(decimal string) string {
	if units, status := fixedpoint.Parse([]byte(decimal), places); status == fixedpoint.Exact && units > 0 {
		return fixedpoint.Format(units, places, 2)
	}
	return ""
}

// cancel asks for the end of an order.
func (r *orderRoutes) cancel(id string) error {
	isOpen := func(o order) bool { return o.ID == id && (o.State == "sent" || o.State == "open") }
	if !slices.ContainsFunc(r.read().Orders, isOpen) {
		return fmt.Errorf("order %q is not open", id)
	}
	return r.send(func(ctx context.Context) {
		if r.client.Cancel(ctx, "client:"+id) != nil {
			_ = r.client.Cancel(ctx, id) // it has no client_oid, or has ended, which the list then shows
		}
	})
}

// probe waits until the exchange has sequenced a request and answered it. The request cancels an
// order that does not exist, so it leaves nothing in the lists.
func (r *orderRoutes) probe(patience time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	err := r.client.Cancel(ctx, "client:"+rand.Text())
	if refused, is := errors.AsType[*rest.Error](err); is && refused.Message == "NotFound" {
		return nil
	}
	return fmt.Errorf("no request was executed within %v: %w; `exchange status` says how the replicas are", patience, err)
}

// changes returns the orders as soon as their version is not the known one, at the latest after the
// patience.
func (r *orderRoutes) changes(known uint64, patience time.Duration) orderList {
	for until := time.Now().Add(patience); ; time.Sleep(ordersPoll) {
		if list := r.read(); list.Version != known || time.Now().After(until) {
			return list
		}
	}
}

// read joins the exchange's lists with the orders that they lack.
func (r *orderRoutes) read() orderList {
	ctx, cancel := context.WithTimeout(context.Background(), readPatience)
	defer cancel()
	r.reading.Lock()
	defer r.reading.Unlock()
	if listed, err := r.list(ctx); err == nil {
		r.listed = listed
	}
	all := append([]order{}, r.listed...)
	r.mu.Lock()
	r.unlisted = slices.DeleteFunc(r.unlisted, func(sent *order) bool {
		return slices.ContainsFunc(r.listed, func(o order) bool { return o.ID == sent.ID })
	})
	for _, o := range r.unlisted {
		all = append(all, *o)
	}
	r.mu.Unlock()
	slices.SortStableFunc(all, func(a, b order) int { return b.made.Compare(a.made) })
	if !slices.Equal(all, r.shown.Orders) {
		r.shown = orderList{r.shown.Version + 1, all}
	}
	return r.shown
}

// list reads the open orders and the newest ones, the newest first.
func (r *orderRoutes) list(ctx context.Context) (all []order, err error) {
	var newest []rest.Order
	open, err := r.client.Orders(ctx, nil)
	if err == nil {
		path := fmt.Sprint("/orders?status=all&after=older-&limit=", ordersShown)
		_, err = r.client.Do(ctx, "GET", path, nil, &newest)
	}
	if err != nil {
		return nil, err
	}
	symbols, err := r.products(ctx)
	byID := map[string]rest.Order{}
	for _, o := range append(open, newest...) {
		byID[o.ID] = o
	}
	for _, id := range slices.Backward(slices.Sorted(maps.Keys(byID))) {
		o := byID[id]
		all = append(all, orderOf(o, cmp.Or(symbols[o.ProductID], o.ProductID)))
	}
	return all, err
}

func orderOf(o rest.Order, symbol string) order {
	shown := order{ID: cmp.Or(o.ClientOID, o.ID), Side: o.Side, Symbol: symbol, Quantity: json.Number(o.Size),
		Price: tidy(o.Price), Filled: json.Number(o.FilledSize), Reason: o.CancelReason, made: o.CreatedAt,
		State: map[string]string{"": "open", "filled": "filled", "canceled": "cancelled"}[o.DoneReason]}
	value, _ := new(big.Rat).SetString(o.ExecutedValue)
	if filled, _ := new(big.Rat).SetString(o.FilledSize); value != nil && filled != nil && filled.Sign() > 0 {
		shown.Average = tidy(value.Quo(value, filled).FloatString(places))
	}
	return shown
}
