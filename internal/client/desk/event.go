package desk

import (
	"fmt"
	"strings"
)

// Event is one line of output: its Text for people, and its fields for programs. Numbers are
// decimals, and a field that the protocol does not tell is empty.
type Event struct {
	// Kind is sent, accepted, rejected, filled, cancelled, replaced, changed, trade_cancelled,
	// open, status, next, notice or error.
	Kind string `json:"event"`
	ID   string `json:"id,omitempty"`
	// Replaces is the id that the order had before.
	Replaces string `json:"replaces,omitempty"`
	Side     string `json:"side,omitempty"`
	Symbol   string `json:"symbol,omitempty"`
	Quantity string `json:"quantity,omitempty"`
	Price    string `json:"price,omitempty"`
	// LastQuantity and LastPrice are those of a fill.
	LastQuantity string `json:"last_quantity,omitempty"`
	LastPrice    string `json:"last_price,omitempty"`
	Filled       string `json:"filled,omitempty"`
	Open         string `json:"open,omitempty"`
	State        string `json:"state,omitempty"`
	Reason       string `json:"reason,omitempty"`
	Text         string `json:"text"`
	Tone         Tone   `json:"-"`
}

// Tone says which lines should stand out.
type Tone int

const (
	Plain Tone = iota
	Fill
	Refusal
)

func eventOf(kind string, o order) Event {
	e := Event{Kind: kind, ID: o.id, Side: o.side, Symbol: o.symbol, Quantity: o.qty, Filled: o.done, Open: o.open}
	if !o.market {
		e.Price = o.price
	}
	return e
}

func (d *desk) show(e Event, format string, args ...any) {
	e.Text = fmt.Sprintf(format, args...)
	d.Show(e)
}

func (d *desk) say(format string, args ...any) { d.show(Event{Kind: "notice"}, format, args...) }

// The lines that both protocols have. left describes what is done and open.

func (d *desk) sent(id string, words []string) {
	d.show(Event{Kind: "sent", ID: id}, "> %s %s", id, strings.Join(words, " "))
}

func (d *desk) accepted(o order) { d.show(eventOf("accepted", o), "< %s accepted: %v", o.id, o) }

func (d *desk) replaced(o order, old, left string) {
	e := eventOf("replaced", o)
	e.Replaces = old
	d.show(e, "< %s replaces %s: %s, %s", o.id, old, o.terms(), left)
}

// filled shows a fill. how is empty in continuous trading.
func (d *desk) filled(o order, qty, price, how, left string) {
	e := eventOf("filled", o)
	e.LastQuantity, e.LastPrice, e.Tone = qty, price, Fill
	d.show(e, "< %s filled %s%s, %s", o.id, at(qty, price), how, left)
}

const (
	inAuction    = " in an auction"
	asCorrection = " as the correction of a trade"
)

func (d *desk) tradeCancelled(o order, trade, left string) {
	e := eventOf("trade_cancelled", o)
	e.Tone = Refusal
	d.show(e, "< %s: the exchange has cancelled trade %s, %s", o.id, trade, left)
}

func (d *desk) rejected(id, reason string, unknownSymbol bool) {
	d.unknownSymbol.Store(unknownSymbol)
	d.refused(id, "rejected", reason)
}

// refused shows the rejection of any request; how is the text's word for it.
func (d *desk) refused(id, how, reason string) {
	d.rejections.Add(1)
	d.show(Event{Kind: "rejected", ID: id, Reason: reason, Tone: Refusal}, "< %s %s: %s", id, how, reason)
}
