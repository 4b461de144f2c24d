package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"
	"path/filepath"
	"time"
)

// books is all that the broker knows. Its file stands for a database, and each call of commit for
// one transaction.
type books struct {
	path string
	// Balances has what each customer owns, and Reserved the part that her open orders need.
	Balances, Reserved map[string]assets
	Requests           map[string]bool
	Orders             map[string]*order
	// Settled has the keys of the stored events, and Last is the latest of them.
	Settled map[string]bool
	Last    place
	// joined is true if the stream has shown Last, and has had no gap since then.
	joined bool
}

type assets struct{ Cents, Shares decimal }

func (a assets) plus(times decimal, b assets) assets {
	return assets{a.Cents.plus(times.times(b.Cents)), a.Shares.plus(times.times(b.Shares))}
}

// order is a limit order. Its price is in cents.
type order struct {
	Customer, Side    string
	Size, Price, Open decimal
	// OrderID is the exchange's id, once the stream has shown it.
	OrderID uint64
	// Answered is true once the exchange has accepted or refused the order.
	Answered bool
}

// needs returns what must be reserved for each open share.
func (o *order) needs() assets {
	if o.Side == "buy" {
		return assets{Cents: o.Price}
	}
	return assets{Shares: whole(1)}
}

// setOpen sets an order's open quantity, and reserves or releases the difference.
func (b *books) setOpen(o *order, open decimal) {
	b.Reserved[o.Customer] = b.Reserved[o.Customer].plus(open.plus(o.Open.negated()), o.needs())
	o.Open = open
}

func (b *books) deposit(id, customer string, amount assets) {
	b.Requests[id] = true
	b.Balances[customer] = b.Balances[customer].plus(whole(1), amount)
	b.commit()
}

// reserve stores an order with its reservation, and reports whether the customer can afford it.
// The order may be sent only afterwards.
func (b *books) reserve(id string, o *order) bool {
	defer b.commit()
	b.Requests[id] = true
	left := b.Balances[o.Customer].plus(whole(-1), b.Reserved[o.Customer]).plus(o.Size.negated(), o.needs())
	if o.Side == "buy" && left.Cents.isNegative() || o.Side == "sell" && left.Shares.isNegative() {
		fmt.Printf("%s: %s cannot afford the order\n", id, o.Customer)
		return false
	}
	b.Orders[id] = o
	b.setOpen(o, o.Size)
	return true
}

// answer stores the exchange's answer. It books no fill, because the stream has all fills.
func (b *books) answer(id string, refusal error) {
	b.Orders[id].Answered = true
	if refusal != nil {
		fmt.Printf("%s: %v\n", id, refusal)
		b.setOpen(b.Orders[id], whole(0))
	}
	b.commit()
}

// take handles the stream's next event. A repaired stream may repeat events, leave some out, or
// lack those that a restore gave up. So a new event counts only if the stream has led from Last to
// that event without a gap.
func (b *books) take(e event, session string) {
	first := b.Last.Key == ""
	if e.afterGap || b.Settled[e.Key] {
		b.joined = first || e.Key == b.Last.Key
	}
	// A rejected order has no id, and changes nothing: a later try may be accepted.
	ours := e.Schema == "exchange.order/v1" && e.Session == session && e.Symbol == symbol && e.OrderID != 0
	unsettled := ours && !b.Settled[e.Key]
	switch {
	case e.Key == "":
	case !b.joined && e.Time.After(b.Last.Time), !b.joined && unsettled && b.Orders[e.ID] != nil:
		log.Fatalf("the stream does not continue from the event %s of %v, so the books may be wrong. Refill the "+
			"stream from that day. Or correct %s only for the events that the stream lacks, and remove Last from it. "+
			"The next run books the stream's new events",
			b.Last.Key, b.Last.Time, b.path)
	case !b.joined:
	case unsettled && b.Orders[e.ID] != nil:
		b.settle(e, b.Orders[e.ID])
	case unsettled && e.Event == "filled" && e.Account != "":
		log.Fatalf("%s has traded with the order %s, which the books lack; is %s out of date?", e.Account, e.ID, b.path)
	case first && e.newest, !first && b.shouldRenewLast(e):
		b.store(e)
	}
}

// shouldRenewLast keeps Last recent while the customers do not trade. Otherwise that event would
// expire, or lie before the day with which a refill begins.
func (b *books) shouldRenewLast(e event) bool {
	later := e.Time.Sub(b.Last.Time)
	return later > time.Minute || later >= 0 && e.Event == "start-of-messages"
}

// settle books an order's event.
func (b *books) settle(e event, o *order) {
	if o.OrderID != 0 && o.OrderID != e.OrderID {
		log.Fatalf("the exchange has two orders with the id %s; cancel one, and correct the books", e.ID)
	}
	o.OrderID, o.Answered = e.OrderID, true
	bought := map[string]decimal{"filled": e.LastQuantity, "trade-cancelled": e.LastQuantity.negated()}[e.Event]
	if o.Side == "sell" {
		bought = bought.negated()
	}
	has := b.Balances[o.Customer].plus(bought, assets{Cents: cents(e.LastPrice).negated(), Shares: whole(1)})
	has.Cents = has.Cents.plus(cents(e.Fee).negated()) // A rebate or a refund is a negative fee.
	b.Balances[o.Customer] = has
	b.setOpen(o, e.Open)
	b.store(e)
	fmt.Printf("%s: %s; %s has %s shares and %s dollars\n", e.ID, e.Event, o.Customer, has.Shares.format(0),
		dollars(has.Cents))
}

// store commits an event's key together with its effect, so the event counts exactly once, whenever
// the program is killed.
func (b *books) store(e event) {
	b.Settled[e.Key] = true
	b.Last = e.place
	b.commit()
}

func openBooks(path string) *books {
	b := &books{path: path, Balances: map[string]assets{}, Reserved: map[string]assets{},
		Requests: map[string]bool{}, Orders: map[string]*order{}, Settled: map[string]bool{}}
	text, err := os.ReadFile(path)
	if !errors.Is(err, fs.ErrNotExist) {
		check(err)
		file := json.NewDecoder(bytes.NewReader(text))
		file.DisallowUnknownFields() // Books of another layout may lack the keys.
		check(file.Decode(b))
	}
	return b
}

// commit replaces the file as a whole.
func (b *books) commit() {
	file, err := os.Create(b.path + ".new")
	check(err)
	check(errors.Join(json.NewEncoder(file).Encode(b), file.Sync(), file.Close()))
	check(os.Rename(file.Name(), b.path))
	dir, err := os.Open(filepath.Dir(b.path))
	check(err)
	check(errors.Join(dir.Sync(), dir.Close()))
}
