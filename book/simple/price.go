package simple

import (
	"fmt"

	"exchange/book"
	"exchange/internal/fixedpoint"
)

// Price is an exact price, in units of 0.00000001.
type Price int64

const priceDecimals = 8

// AnyPrice is the price of a market order, for Take, Enter and EnterStop.
const AnyPrice = "any"

// String returns the price as a decimal, such as "10.01".
func (p Price) String() string { return fixedpoint.Format(int64(p), priceDecimals, 0) }

func parsePrice(text string) (Price, error) {
	units, status := fixedpoint.Parse([]byte(text), priceDecimals)
	switch {
	case status == fixedpoint.TooLarge:
		return 0, fmt.Errorf("%w %q: it is too large", ErrPrice, text)
	case status == fixedpoint.Inexact:
		return 0, fmt.Errorf("%w %q: it has more than %d decimals", ErrPrice, text, priceDecimals)
	case status != fixedpoint.Exact || units <= 0:
		return 0, fmt.Errorf("%w %q: it must be a decimal above 0, such as 10.25", ErrPrice, text)
	}
	return Price(units), nil
}

// ticksOf converts a price to ticks. It never rounds.
func (b *Book) ticksOf(text string) (int64, error) {
	price, err := parsePrice(text)
	if err != nil {
		return 0, err
	}
	ticks := price / b.tick
	switch {
	case ticks*b.tick != price:
		return 0, fmt.Errorf("%w %q: it is not a multiple of the tick %v", ErrPrice, text, b.tick)
	case ticks > book.MaxFeedPrice:
		return 0, fmt.Errorf("%w %q: the highest price with this tick is %v", ErrPrice, text, book.MaxFeedPrice*b.tick)
	}
	return int64(ticks), nil
}

func (b *Book) priceOf(ticks int64) Price { return Price(ticks) * b.tick }
