package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"math/big"
	"os"
	"path/filepath"
)

// books is all that the broker knows. Its file stands for a database, and each call of commit for
// one transaction.
type books struct {
	path string
	// Balances has what each customer owns, and Reserved the part that her open orders need.
	Balances, Reserved map[string]assets
	Requests           map[string]bool
	Orders             map[string]*order
	// Sequence is the stream's sequence number of the last event that is settled.
	Sequence uint64
}

type assets struct{ Cents, Shares int64 }

func (a assets) plus(times int64, b assets) assets {
	return assets{a.Cents + times*b.Cents, a.Shares + times*b.Shares}
}

// order is a limit order. Its price is in cents.
type order struct {
	Customer, Side    string
	Size, Price, Open int64
	// Answered is true once the exchange has accepted or refused the order.
	Answered bool
}

// needs returns what must be reserved for each open share.
func (o *order) needs() assets {
	if o.Side == "buy" {
		return assets{Cents: o.Price}
	}
	return assets{Shares: 1}
}

// setOpen sets an order's open quantity, and reserves or releases the difference.
func (b *books) setOpen(o *order, open int64) {
	b.Reserved[o.Customer] = b.Reserved[o.Customer].plus(open-o.Open, o.needs())
	o.Open = open
}

func (b *books) deposit(id, customer string, amount assets) {
	b.Requests[id] = true
	b.Balances[customer] = b.Balances[customer].plus(1, amount)
	b.commit()
}

// reserve stores an order with its reservation, and reports whether the customer can afford it.
// The order may be sent only afterwards.
func (b *books) reserve(id string, o *order) bool {
	defer b.commit()
	b.Requests[id] = true
	left := b.Balances[o.Customer].plus(-1, b.Reserved[o.Customer]).plus(-o.Size, o.needs())
	if left.Cents < 0 || left.Shares < 0 {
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
		b.setOpen(b.Orders[id], 0)
	}
	b.commit()
}

// settle books an event. One transaction stores its effect and its sequence number, so the event
// counts exactly once, whenever the program is killed.
func (b *books) settle(e event) {
	o := b.Orders[e.ID]
	if o == nil || e.sequence <= b.Sequence || e.Event == "rejected" { // A later try may be accepted.
		return
	}
	bought := map[string]int64{"filled": e.LastQuantity, "trade-cancelled": -e.LastQuantity}[e.Event]
	if o.Side == "sell" {
		bought = -bought
	}
	price, _ := cents(e.LastPrice)
	has := b.Balances[o.Customer].plus(bought, assets{Cents: -price, Shares: 1})
	b.Balances[o.Customer] = has
	b.setOpen(o, e.Open)
	b.Sequence = e.sequence
	b.commit()
	fmt.Printf("%s: %s; %s has %d shares and %s dollars\n", e.ID, e.Event, o.Customer, has.Shares, dollars(has.Cents))
}

func openBooks(path string) *books {
	b := &books{path: path, Balances: map[string]assets{}, Reserved: map[string]assets{},
		Requests: map[string]bool{}, Orders: map[string]*order{}}
	text, err := os.ReadFile(path)
	if !errors.Is(err, fs.ErrNotExist) {
		check(err)
		check(json.Unmarshal(text, b))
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

// cents reads an amount such as 9.99. It refuses one that could overflow a balance.
func cents(text string) (amount int64, valid bool) {
	r, valid := new(big.Rat).SetString(text + "e2")
	if !valid || !r.IsInt() || r.Sign() < 0 || r.Cmp(big.NewRat(math.MaxInt32, 1)) > 0 {
		return 0, false
	}
	return r.Num().Int64(), true
}

func dollars(cents int64) string { return big.NewRat(cents, 100).FloatString(2) }
