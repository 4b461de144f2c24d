// Package pagedesk enters the orders of the demo's web page over FIX, and follows their reports.
package pagedesk

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"exchange/book"
	"exchange/fix"
	"exchange/internal/client"
	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/fixedpoint"
	"exchange/internal/gateway"
)

// sender is the CompID of the demo's page, and its firm.
const sender = "PAGE"

// AddSession gives the page a FIX session of its own.
func AddSession(c *config.Config) {
	secret := rand.Text()[:12]
	c.Participants = append(c.Participants, sender)
	c.FIXSessions = append(c.FIXSessions, config.FIXSession{
		Sender: sender, Target: cluster.Target, Participant: sender, Username: sender, Password: secret,
		PasswordHash: gateway.HashPassword(secret, gateway.PassingHashCost),
	})
}

const (
	ordersKept = 100 // orders that the page shows; the oldest that is over goes first
	ordersOpen = 50
)

// Order is an order as the page enters and shows it.
type Order struct {
	ID       string      `json:"id"`
	Side     string      `json:"side"` // buy, sell
	Symbol   string      `json:"symbol"`
	Quantity json.Number `json:"quantity"`
	Price    string      `json:"price"` // empty: a market order
	Filled   json.Number `json:"filled"`
	Average  string      `json:"average"` // price of what was filled
	State    string      `json:"state"`   // sent, open, filled, cancelled, rejected
	Reason   string      `json:"reason"`  // why it was cancelled or rejected, or not cancelled

	units   int64  // of the quantity
	message uint64 // the FIX message that entered it
}

// places is how many decimals the page counts all prices and quantities with. The exchange refuses
// those that an instrument does not have.
const places = 8

var sides = map[string]book.Side{"buy": book.Buy, "sell": book.Sell}

func (o *Order) over() bool { return o.State != "sent" && o.State != "open" }

// Desk is the page's FIX session, with its orders. Its methods may be called by any goroutine.
type Desk struct {
	client  *client.Client
	symbols []string
	listed  *cluster.Products

	// The session's lock guards the rest.
	orders  []*Order // the newest last
	prefix  string   // of ids, where an earlier demo may have used them
	next    int
	version uint64
	changed chan struct{} // closed with the next version
	probe   string        // the id of the probe that is under way
	probed  chan struct{} // closed with its answer; nil: there is none
	address string        // of the present connection; empty: there is none
	closed  int           // connections that have ended
}

// New makes the desk of a demo. lasts: an earlier demo may have traded in its market. It tries the
// addresses in their order.
func New(f cluster.File, addresses []string, lasts bool) *Desk {
	d := &Desk{symbols: f.Symbols(), listed: f.Products(), version: 1, changed: make(chan struct{})}
	if lasts {
		d.prefix = fmt.Sprintf("%x-", time.Now().Unix())
	}
	at := slices.IndexFunc(f.FIXSessions, func(s cluster.Session) bool { return s.Sender == sender })
	d.client = client.New(client.Options{
		Credentials: client.Credentials(f.FIXSessions[at]), Addresses: addresses, AdoptNumbers: true,
		OnReceived: d.take, OnUp: d.up, OnDown: d.down,
	})
	return d
}

// Run keeps the session until the context ends.
func (d *Desk) Run(ctx context.Context) { d.client.Run(ctx) }

func (d *Desk) up(address string) { d.address = address }
func (d *Desk) down(string)       { d.address, d.closed = "", d.closed+1 }

// Connection returns the address of the present connection, or "", and how many have ended.
func (d *Desk) Connection() (address string, closed int) {
	d.client.Locked(func(int64) { address, closed = d.address, d.closed })
	return address, closed
}

// Enter sends an order. Without a leader it waits, and is sent when there is one.
func (d *Desk) Enter(o *Order) (err error) {
	side, isSide := sides[o.Side]
	quantity, read := fixedpoint.Parse([]byte(o.Quantity), places)
	out := fix.Order{Symbol: []byte(o.Symbol), Side: side, Qty: quantity}
	switch {
	case !d.knows(o.Symbol):
		return fmt.Errorf("no instrument %q", o.Symbol)
	case read != fixedpoint.Exact || quantity < 1:
		return fmt.Errorf("quantity %s: a number above 0 is needed, with at most %d digits after the point", o.Quantity, places)
	case !isSide:
		return fmt.Errorf("side %q: buy or sell", o.Side)
	}
	if o.Price == "" {
		out.Type = book.MarketOrder // a day order, so that it may wait in a call
	} else if price, read := fixedpoint.Parse([]byte(o.Price), places); read != fixedpoint.Exact || price <= 0 {
		return fmt.Errorf("price %q: a decimal above 0 is needed, with at most %d digits after the point", o.Price, places)
	} else {
		out.Price, o.Price = price, fixedpoint.Format(price, places, 2)
	}
	d.client.Do(func(i *fix.Initiator, now int64) {
		if open := len(slices.DeleteFunc(slices.Clone(d.orders), (*Order).over)); open >= ordersOpen {
			err = fmt.Errorf("%d orders are open, the most for this page: cancel some first", open)
			return
		}
		if len(d.orders) >= ordersKept {
			at := slices.IndexFunc(d.orders, (*Order).over)
			d.orders = slices.Delete(d.orders, at, at+1)
		}
		*o = Order{ID: d.newID(), Side: o.Side, Symbol: o.Symbol, Quantity: o.Quantity, Price: o.Price, Filled: "0",
			State: "sent", units: quantity}
		i.SetDecimals(o.Symbol, book.MakeDecimals(places, places))
		out.ClOrdID = []byte(o.ID)
		o.message, d.orders = i.NewOrderSingle(now, &out), append(d.orders, o)
		d.change()
	})
	return err
}

// knows tells whether the demo began with an instrument, or has listed it since.
func (d *Desk) knows(symbol string) bool {
	if slices.Contains(d.symbols, symbol) {
		return true
	}
	_, listed, _ := d.listed.Find(symbol)
	return listed
}

// Cancel asks for the end of an order.
func (d *Desk) Cancel(id string) (err error) {
	d.client.Do(func(i *fix.Initiator, now int64) {
		o := d.find(id)
		if o == nil || o.over() {
			err = fmt.Errorf("order %q is not open", id)
			return
		}
		i.OrderCancelRequest(now, &fix.Order{
			ClOrdID: []byte(d.newID()), OrigClOrdID: []byte(id), Symbol: []byte(o.Symbol), Side: sides[o.Side], Qty: o.units,
		})
	})
	return err
}

// Probe enters an order that ends at once, in an instrument that the sample traders leave alone,
// and waits for the exchange's answer. One probe may be under way at a time.
func (d *Desk) Probe(patience time.Duration) error {
	answered, symbol := make(chan struct{}), cluster.IdleSymbols[len(cluster.IdleSymbols)-1]
	d.client.Do(func(i *fix.Initiator, now int64) {
		d.probe, d.probed = d.newID(), answered
		i.SetDecimals(symbol, book.MakeDecimals(places, places))
		i.NewOrderSingle(now, &fix.Order{
			ClOrdID: []byte(d.probe), Symbol: []byte(symbol), Qty: fixedpoint.One(places), Price: fixedpoint.One(places - 2),
			TIF: book.ImmediateOrCancel,
		})
	})
	select {
	case <-answered:
		return nil
	case <-time.After(patience):
		return fmt.Errorf("no order was answered within %v; `exchange status` says how the replicas are", patience)
	}
}

// newID is called under the session's lock, as find and change are.
func (d *Desk) newID() string {
	d.next++
	return fmt.Sprintf("P%s%d", d.prefix, d.next)
}

func (d *Desk) find(id string) *Order {
	for _, o := range d.orders {
		if o.ID == id {
			return o
		}
	}
	return nil
}

func (d *Desk) change() {
	d.version++
	close(d.changed)
	d.changed = make(chan struct{})
}

// take follows a message of the exchange.
func (d *Desk) take(_ *fix.Initiator, r *fix.Received, _ int64) {
	if r.Duplicate {
		return
	}
	id := client.Text(r.ClOrdID)
	if d.probed != nil && id == d.probe {
		close(d.probed)
		d.probed = nil
		return
	}
	o := d.find(id)
	if o == nil { // a cancellation names the order as the original one
		o = d.find(client.Text(r.OrigClOrdID))
	}
	if r.Is("3") || r.Is("j") {
		if at := slices.IndexFunc(d.orders, func(o *Order) bool { return o.message == r.RefSeqNum }); at >= 0 {
			o = d.orders[at]
		}
	}
	if o == nil {
		return
	}
	switch {
	case r.Is("8"):
		o.follow(r)
	case r.Is("9"): // the order stays as it is
		o.Reason = r.Text
	case r.Is("3"), r.Is("j"):
		o.State, o.Reason = "rejected", r.Text
	}
	d.change()
}

func (o *Order) follow(r *fix.Received) {
	switch r.ExecType {
	case '0':
		o.State = "open"
	case 'F':
		o.Filled, o.Average = json.Number(fixedpoint.Format(r.CumQty, places, 0)), fixedpoint.Format(r.AvgPx, places, 2)
		if r.LeavesQty == 0 {
			o.State = "filled"
		}
	case 'H', 'G': // a trade was cancelled or corrected, and the order's total with it
		o.Filled, o.Average = json.Number(fixedpoint.Format(r.CumQty, places, 0)), fixedpoint.Format(r.AvgPx, places, 2)
		o.Quantity, o.units = json.Number(fixedpoint.Format(r.OrderQty, places, 0)), r.OrderQty
	case '4', 'C':
		o.State, o.Reason = "cancelled", r.Text
	case '8':
		o.State, o.Reason = "rejected", r.Text
	}
}

// State is what the page is told of its orders.
type State struct {
	Version uint64  `json:"version"`
	Orders  []Order `json:"orders"` // the newest first
}

// Changes gives the orders as soon as their version is not the known one, at the latest after the
// patience.
func (d *Desk) Changes(known uint64, patience time.Duration) State {
	var now uint64
	var changed chan struct{}
	if d.client.Locked(func(int64) { now, changed = d.version, d.changed }); now == known {
		select {
		case <-changed:
		case <-time.After(patience):
		}
	}
	s := State{Orders: []Order{}}
	d.client.Locked(func(int64) {
		s.Version = d.version
		for _, o := range slices.Backward(d.orders) {
			s.Orders = append(s.Orders, *o)
		}
	})
	return s
}
