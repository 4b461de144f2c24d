package listing

import (
	"cmp"
	"strconv"

	"github.com/shopspring/decimal"

	"exchange/book"
	"exchange/internal/fixedpoint"
)

const (
	// longestNumber bounds the text and the exponent of a number, and so the work of reading it.
	longestNumber = 40
	// headroom is how many times the reference price the default decimals leave room for.
	headroom = 10
)

// number reads a decimal above 0. It may have an exponent, as spreadsheets write: 1E-05.
func (s *Spec) number(key, text string) (d decimal.Decimal, places int, err error) {
	if len(text) <= longestNumber {
		d, err = decimal.NewFromString(text)
	}
	if err != nil || !d.IsPositive() || max(d.Exponent(), -d.Exponent()) > longestNumber {
		return d, 0, s.fault(key, text, `not a decimal above 0; write it like "0.01"`)
	}
	for !d.Shift(int32(places)).IsInteger() {
		places++
	}
	return d, places, nil
}

// decimals chooses the decimals of a new instrument. Quantities get those of the lot. Prices get 4,
// or those of the tick if that is finer. They also get those of the tick, and so the widest range,
// if quantities have decimals or the reference price is high.
func (s *Spec) decimals() (book.Decimals, error) {
	_, tick, tickErr := s.number("tick", s.Tick)
	_, lot, lotErr := s.number("lot", cmp.Or(s.Lot, "1"))
	if err := cmp.Or(tickErr, lotErr); err != nil {
		return 0, err
	}
	quantity, err := s.places("quantity_decimals", s.QuantityDecimals, min(lot, book.MaxQuantityDecimals), book.MaxQuantityDecimals)
	if err != nil {
		return 0, err
	}
	usual := book.Decimals(0).Price()
	reference, _, _ := s.number("reference_price", s.ReferencePrice) // steps reports a fault
	if tick > usual || quantity > 0 || reference.GreaterThan(decimal.New(book.MaxFeedPrice/headroom, int32(-usual))) {
		usual = min(tick, book.MaxPriceDecimals)
	}
	price, err := s.places("price_decimals", s.PriceDecimals, usual, book.MaxPriceDecimals)
	return book.MakeDecimals(price, quantity), err
}

func (s *Spec) places(key, text string, usual, most int) (int, error) {
	if text == "" {
		return usual, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 0 || n > most {
		return 0, s.fault(key, text, "use a whole number from 0 to %d", most)
	}
	return n, nil
}

// scale is how prices or quantities of one instrument are counted.
type scale struct {
	key              string
	places, atMost   int
	largest          int64
	cannotBeRescaled bool
}

// steps sets the tick, the lot and the reference price, as far as they are written.
func (s *Spec) steps(t *Terms, listed bool) error {
	price := scale{"price_decimals", t.Decimals.Price(), book.MaxPriceDecimals, book.MaxFeedPrice, listed}
	quantity := scale{"quantity_decimals", t.Decimals.Quantity(), book.MaxQuantityDecimals, book.MaxShares, listed}
	if !listed {
		s.Lot = cmp.Or(s.Lot, "1")
	}
	err := cmp.Or(s.units(&t.Tick, "tick", s.Tick, price), s.units(&t.Lot, "lot", s.Lot, quantity),
		s.units(&t.ReferencePrice, "reference_price", s.ReferencePrice, price))
	if err == nil && s.ReferencePrice != "" && t.ReferencePrice%t.Tick != 0 {
		return s.fault("reference_price", s.ReferencePrice, "not a multiple of the tick %s", t.Price(t.Tick))
	}
	return err
}

func (s *Spec) units(units *int64, key, text string, in scale) error {
	if text == "" {
		return nil
	}
	d, places, err := s.number(key, text)
	more, fewer := "raise "+in.key, "lower "+in.key
	if in.cannotBeRescaled {
		more, fewer = "for more, "+relist, "for fewer, "+relist
	}
	switch {
	case err != nil:
		return err
	case places > in.atMost:
		return s.fault(key, text, "it has %d decimals, and the limit is %d; choose a coarser one", places, in.atMost)
	case places > in.places:
		return s.fault(key, text, "it has %d decimals, and %s is %d; %s", places, in.key, in.places, more)
	case d.GreaterThan(decimal.New(in.largest, int32(-in.places))):
		if in.places == 0 {
			fewer = "choose a smaller one"
		}
		return s.fault(key, text, "with %d decimals the limit is %s; %s", in.places,
			fixedpoint.Format(in.largest, in.places, 0), fewer)
	}
	*units = d.Shift(int32(in.places)).IntPart()
	return nil
}
