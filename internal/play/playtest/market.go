// Package playtest makes up a market from a seed, and writes it in the formats that play reads. The
// market has its own naive book, so that a test can compare a replay with something independent.
//
//	m := playtest.Generate(seed, 2000)
//	files := m.Write("LOBSTER", 5)
package playtest

import (
	"cmp"
	"math/rand/v2"
	"slices"
)

// Order is a resting order, or the part of it that an event is about. The price is in cents.
type Order struct {
	ID         uint64
	Buy        bool
	Price, Qty int64
}

type kind int

const (
	added kind = iota
	reduced
	deleted
	executed
	hidden
)

type event struct {
	kind
	Order
	// left is what the event leaves of the order.
	left int64
	// replaces is the id of the order that the event before has deleted for this new one, or 0.
	replaces uint64
	// depth is the number of better prices on the order's side.
	depth int
	// moment is the same for all executions of one incoming order.
	moment int
	// book is the book after the event.
	book []Order
}

// Market is a generated market.
type Market struct {
	// Book has the orders that are open at the end: the bids and then the asks, each by priority.
	Book   []Order
	events []event

	random *rand.Rand
	lastID uint64
	moment int
}

// Generate makes a market whose price wanders far enough to leave the best levels behind. Like a
// recording, it begins with the execution of an order that was entered before its start.
func Generate(seed uint64, moments int) *Market {
	m := &Market{random: rand.New(rand.NewPCG(seed, 81)), lastID: 1000}
	middle := int64(5000)
	m.Book = []Order{{ID: m.lastID, Buy: true, Price: middle, Qty: 100}}
	m.take(0, executed, 100)
	for m.moment = 1; m.moment < moments; m.moment++ {
		if m.random.IntN(8) == 0 {
			middle += int64(m.moment/200%2*2 - 1)
		}
		m.act(middle)
	}
	return m
}

// act lets one trader do something.
func (m *Market) act(middle int64) {
	const usualOrders = 60
	r := m.random
	o := Order{Buy: r.IntN(2) == 0, Qty: 1 + r.Int64N(300)}
	o.Price = middle + r.Int64N(16) - 2
	if o.Buy {
		o.Price = 2*middle - o.Price
	}
	dice := r.IntN(100)
	if len(m.Book) < usualOrders/4 || dice < 45 && len(m.Book) < usualOrders {
		m.enter(o, 0)
		return
	}
	at := r.IntN(len(m.Book))
	switch old := m.Book[at]; {
	case dice < 75:
		m.take(at, deleted, old.Qty)
	case dice < 85 && old.Qty > 1:
		m.take(at, reduced, 1+r.Int64N(old.Qty-1))
	case dice < 95 && old.Buy == o.Buy && old.Price != o.Price:
		m.take(at, deleted, old.Qty)
		m.enter(o, old.ID)
	case dice < 98 || m.best(o.Buy) < 0:
		m.enter(o, 0)
	default:
		o.ID, o.Price = 0, m.Book[m.best(o.Buy)].Price
		m.events = append(m.events, event{kind: hidden, Order: o, moment: m.moment, book: slices.Clone(m.Book)})
	}
}

// best returns the index of a side's first order, or -1.
func (m *Market) best(buy bool) int {
	return slices.IndexFunc(m.Book, func(o Order) bool { return o.Buy == buy })
}

// rank is lower for a better price.
func (o Order) rank() int64 {
	if o.Buy {
		return -o.Price
	}
	return o.Price
}

func (m *Market) enter(o Order, replaces uint64) {
	for at := m.best(!o.Buy); at >= 0 && m.Book[at].rank()+o.rank() <= 0; at = m.best(!o.Buy) {
		qty := min(o.Qty, m.Book[at].Qty)
		m.take(at, executed, qty)
		o.Qty, replaces = o.Qty-qty, 0
		if o.Qty == 0 {
			return
		}
	}
	m.lastID++
	o.ID = m.lastID
	m.Book = append(m.Book, o)
	slices.SortStableFunc(m.Book, func(x, y Order) int { return cmp.Compare(x.rank(), y.rank()) })
	m.note(event{kind: added, Order: o, left: o.Qty, replaces: replaces})
}

func (m *Market) take(at int, k kind, qty int64) {
	e := event{kind: k, Order: m.Book[at], left: m.Book[at].Qty - qty}
	e.Qty, m.Book[at].Qty = qty, e.left
	if e.left == 0 {
		m.Book = slices.Delete(m.Book, at, at+1)
	}
	m.note(e)
}

func (m *Market) note(e event) {
	for _, level := range Levels(m.Book, 0) {
		if level.Buy == e.Buy && level.rank() < e.rank() {
			e.depth++
		}
	}
	e.moment, e.book = m.moment, slices.Clone(m.Book)
	m.events = append(m.events, e)
}

// Levels returns a book with one order for each of the best price levels of a side; 0: all levels.
func Levels(book []Order, most int) (levels []Order) {
	depth := 0
	for i, o := range book {
		switch {
		case i == 0 || o.Buy != book[i-1].Buy:
			depth = 1
		case o.Price != book[i-1].Price:
			depth++
		case most == 0 || depth <= most:
			levels[len(levels)-1].Qty += o.Qty
			continue
		}
		if most == 0 || depth <= most {
			levels = append(levels, Order{Buy: o.Buy, Price: o.Price, Qty: o.Qty})
		}
	}
	return levels
}
