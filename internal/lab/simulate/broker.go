package simulate

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"exchange/book"
	"exchange/fix"
)

// Some seeds have an omnibus participant. Its customers trade one lot at a time with self-trade
// prevention, cancel all their orders, and try to move an order to another customer. A plain list
// of the resting orders predicts each trade and each cancel.

const (
	brokerSymbol      = "OMN"
	maxBrokerRequests = 200
)

// broker runs that participant's session. All methods do nothing on nil.
type broker struct {
	*bidder
	askedOf      uint64
	listed, done bool
	// resting has the open orders, oldest first. They all have the same price and side.
	resting []customerOrder
	// due has the event that each order must have next, by its client order id.
	due    map[string]book.EventKind
	others []book.Event
}

// customerOrder has an id that begins with the letter of its customer.
type customerOrder struct {
	id   string
	side book.Side
}

// drawBroker takes some of the seeds with backlogs. It draws nothing, so that the other seeds stay
// as they are.
func (p *plan) drawBroker(seed uint64) {
	if p.backlogs && seed%7 == 4 {
		p.broker, p.backlogs = true, false
	}
}

func (w *world) newBroker(seed uint64) *broker {
	if !w.plan.broker {
		return nil
	}
	return &broker{bidder: newBidders(w, rand.New(rand.NewPCG(seed, 0x6f6d)), "BROKER")[0], due: map[string]book.EventKind{}}
}

func (b *broker) step() {
	if b == nil {
		return
	}
	w := b.w
	b.bidder.step(b.listed, !b.done && !w.settling && b.sent < maxBrokerRequests*(w.round+1)/(w.plan.faults+1), b.received, b.ask)
	if l := w.leader(); !b.listed && l != nil && l.v.Serving() && l.v.Leads() {
		listBidders(l, &b.askedOf, []*bidder{b.bidder},
			book.ParticipantTerms{Name: b.name, AccountTerms: book.AccountTerms{Omnibus: true}},
			book.InstrumentChange{InstrumentSpec: book.InstrumentSpec{Name: brokerSymbol, Tick: priceTick, Lot: 1}})
	}
}

// ask sends a request. Most orders of a series have the same side, so that several orders rest.
func (b *broker) ask(*bidder) {
	customer := pick(b.rng, []string{"a", "b", "c"})
	msgType, terms := "D", fmt.Sprintf("1=%s|54=%d|38=1|40=2|44=10|59=1|2964=2", customer, 1+(b.sent/16+b.rng.IntN(4)/3)%2)
	switch k := b.rng.IntN(12); {
	case k == 0:
		msgType, terms = "q", "530=1|1="+customer
	case k == 1 && len(b.resting) > 0:
		o := pick(b.rng, b.resting)
		msgType, terms = "G", fmt.Sprintf("41=%s|1=other|54=%d|38=1|40=2|44=10", o.id, 1+int(o.side))
	}
	text := fmt.Sprintf("11=%s%d|%s|55=%s|60=%s|", customer, b.sent, terms, brokerSymbol, fixTime(b.w.wall()))
	b.Send(b.w.wall(), msgType, []byte(strings.ReplaceAll(text, "|", "\x01")))
}

func (b *broker) received(m *fix.Received) {
	if m.Is("3") || m.Is("8") && string(valueOf(m.Raw, "1")) != string(m.ClOrdID[:1]) {
		b.w.violated("the broker gets %s", fix.Readable(m.Raw))
	}
}

// follow checks the broker's events, and returns the other events.
func (b *broker) follow(m *book.Market, c *book.Command, events []book.Event) []book.Event {
	if b == nil {
		return events
	}
	_, b.listed = m.InstrumentBySymbol(brokerSymbol)
	if int(c.Session) > len(b.w.clients) && wasTaken(m, c, events) {
		b.followRequest(c)
	}
	b.others = b.others[:0]
	for i := range events {
		if e := &events[i]; int(e.Session) > len(b.w.clients) || int(e.Instrument) > len(b.w.plan.symbols) {
			b.take(e)
		} else {
			b.others = append(b.others, *e)
		}
	}
	return b.others
}

// followRequest notes a new order, which may have to wait, or the orders that a mass cancel ends.
func (b *broker) followRequest(c *book.Command) {
	switch id := c.ClientID.Text(); c.Kind {
	case book.Enter:
		b.due[id] = book.Accepted
	case book.MassCancel:
		for other, kind := range b.due {
			if other[0] == id[0] && kind == book.Accepted {
				b.due[other] = book.Cancelled
			}
		}
		for _, o := range b.resting {
			if o.id[0] == id[0] {
				b.due[o.id] = book.Cancelled
			}
		}
		b.resting = slices.DeleteFunc(b.resting, func(o customerOrder) bool { return o.id[0] == id[0] })
	}
}

func (b *broker) take(e *book.Event) {
	switch id := e.ClientID.Text(); {
	case e.Kind == book.Accepted && b.due[id] == book.Accepted:
		delete(b.due, id)
		b.match(customerOrder{id, e.Side})
	case e.Kind == book.Rejected && e.Reason == book.ResetBeforeTurn:
		delete(b.due, id)
	case e.Kind == book.Cancelled, e.Kind == book.Filled, e.Kind == book.Rejected, e.Kind == book.Replaced, e.Kind == book.Reduced:
		if b.due[id] != e.Kind {
			b.w.violated("the customer's order %s is %v (%v), and should be %v", id, e.Kind, e.Reason, cmp.Or(b.due[id], book.Rested))
		}
		delete(b.due, id)
	}
}

// match predicts what a new order does. It cancels its customer's orders until it meets another's.
func (b *broker) match(o customerOrder) {
	for len(b.resting) > 0 && b.resting[0].side != o.side {
		met := b.resting[0].id
		b.resting = b.resting[1:]
		if met[0] != o.id[0] {
			b.due[met], b.due[o.id] = book.Filled, book.Filled
			return
		}
		b.due[met] = book.Cancelled
	}
	b.resting = append(b.resting, o)
}

// finish is called when all is mended. Every predicted event must have happened.
func (b *broker) finish() {
	if b == nil || b.w.fail != nil {
		return
	}
	b.done = true
	b.w.settle("the broker has ended")
	if len(b.due) > 0 {
		b.w.violated("customers' orders still lack these events: %v", b.due)
	}
}
