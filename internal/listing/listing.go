// Package listing turns what a person writes about an instrument into the integers and names that
// the book keeps, and back. The configuration file, the admin commands and imported lists all use
// it, so they have the same defaults and the same limits.
//
//	listed := listing.NewSet("USD", nil)
//	terms, err := listed.Resolve(listing.Spec{Symbol: "BTC-USD", Tick: "0.01", Lot: "0.00001"})
package listing

import (
	"cmp"
	"fmt"
	"strconv"

	"exchange/book"
	"exchange/internal/fixedpoint"
)

// Spec is an instrument as a person writes it. An empty field has its default, or for a listed
// instrument keeps its value.
type Spec struct {
	Symbol, Tick, Lot, ReferencePrice string
	Base, Quote, FeedSymbol           string
	PriceDecimals, QuantityDecimals   string
}

// Terms is an instrument as the book keeps it.
type Terms struct {
	// Symbol is the name. FeedSymbol is the name on ITCH and OUCH; empty: the same.
	Symbol, FeedSymbol string
	// Base and Quote are empty where Currencies derives them.
	Base, Quote string
	Decimals    book.Decimals
	// Tick and ReferencePrice (0: none) are in units of the price, Lot in units of the quantity.
	Tick, Lot, ReferencePrice int64
}

// Of gives the terms of an instrument of the book.
func Of(in book.InstrumentSpec) Terms {
	t := Terms{in.Name, in.Symbol, in.Base, in.Quote, in.Decimals, in.Tick, in.Lot, in.ReferencePrice}
	if t.FeedSymbol == t.Symbol {
		t.FeedSymbol = ""
	}
	return t
}

// Error is a fault in one field of a Spec.
type Error struct {
	// Key is the field's name in the configuration file.
	Key     string
	message string
}

func (e *Error) Error() string { return e.message }

func (s *Spec) fault(key, value, format string, args ...any) error {
	return &Error{key, fmt.Sprintf("%s %q of %s: ", key, value, s.Symbol) + fmt.Sprintf(format, args...)}
}

// Plain tells whether every version of the rules can list the instrument: it has nothing but a
// short symbol, a tick and a lot.
func (t Terms) Plain() bool {
	return t.likeShare() && t.ReferencePrice == 0
}

// Price writes units of the price with the decimals of the tick.
func (t Terms) Price(units int64) string {
	return fixedpoint.Format(units, t.Decimals.Price(), fixedpoint.Needed(t.Tick, t.Decimals.Price()))
}

// Quantity writes units of the quantity.
func (t Terms) Quantity(units int64) string {
	return fixedpoint.Format(units, t.Decimals.Quantity(), 0)
}

// Spec gives the shortest Spec that lists the instrument with these terms in any market.
func (t Terms) Spec() Spec {
	s := Spec{Symbol: t.Symbol, Tick: t.Price(t.Tick), Lot: t.Quantity(t.Lot), Base: t.Base, Quote: t.Quote,
		FeedSymbol: t.FeedSymbol}
	if t.ReferencePrice != 0 {
		s.ReferencePrice = t.Price(t.ReferencePrice)
	}
	if usual, _ := s.decimals(); usual != t.Decimals {
		s.PriceDecimals, s.QuantityDecimals = strconv.Itoa(t.Decimals.Price()), strconv.Itoa(t.Decimals.Quantity())
	}
	return s
}

// Set is the instruments of a market. It keeps their feed symbols and product ids apart.
type Set struct {
	currency string
	bySymbol map[string]Terms
	// the symbol of the instrument that has a feed symbol, and a product id
	feedSymbols, products map[string]string
}

// NewSet takes the market's currency and the instruments that are listed.
func NewSet(currency string, listed []Terms) *Set {
	set := &Set{currency, map[string]Terms{}, map[string]string{}, map[string]string{}}
	for _, t := range listed {
		set.add(t)
	}
	return set
}

func (set *Set) add(t Terms) {
	set.bySymbol[t.Symbol] = t
	set.feedSymbols[t.OnFeed()], set.products[set.product(t)] = t.Symbol, t.Symbol
}

// Resolve gives the terms of a new instrument, or the changed terms of one that is in the set, and
// puts them into the set. The error is an *Error.
func (set *Set) Resolve(s Spec) (Terms, error) {
	t, listed := set.bySymbol[s.Symbol]
	var err error
	if listed {
		err = set.checkFixed(&s, t)
	} else if t, err = set.names(&s); err == nil {
		if t.Decimals, err = s.decimals(); err == nil {
			err = set.checkProduct(&s, t)
		}
	}
	if err == nil {
		err = s.steps(&t, listed)
	}
	if err != nil {
		return Terms{}, err
	}
	set.add(t)
	return t, nil
}

// relist says what to do about a term that cannot change.
const relist = "remove the instrument and add it again"

// checkFixed refuses a change of what clients and stored records rely on.
func (set *Set) checkFixed(s *Spec, t Terms) error {
	base, quote := t.Currencies()
	for _, f := range [...]struct{ key, written, listed string }{
		{"feed_symbol", s.FeedSymbol, t.OnFeed()},
		{"base", s.Base, cmp.Or(base, t.Symbol)},
		{"quote", s.Quote, cmp.Or(quote, set.currency)},
		{"price_decimals", s.PriceDecimals, strconv.Itoa(t.Decimals.Price())},
		{"quantity_decimals", s.QuantityDecimals, strconv.Itoa(t.Decimals.Quantity())},
	} {
		if f.written != "" && f.written != f.listed {
			return s.fault(f.key, f.written, "it was listed with %s, which cannot change; %s", f.listed, relist)
		}
	}
	return nil
}
