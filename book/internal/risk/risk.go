// Package risk has the arithmetic of price bands and of money, and each participant's exposure. It
// decides nothing: the market compares the figures with its limits.
package risk

import (
	"math"
	"math/bits"
)

// Band is a range of prices in ticks. Its edges are inside.
type Band struct{ Low, High int64 }

// Any has all prices.
var Any = Band{0, math.MaxInt64}

// Whole is 100 % in basis points.
const Whole = 10_000

// Around is the band of so many basis points, but at least so many ticks, on each side of a
// reference. It is Any without a reference, or without a width.
func Around(reference, basisPoints, ticks int64) Band {
	if reference == 0 || basisPoints|ticks == 0 {
		return Any
	}
	width := max(reference*basisPoints/Whole, ticks)
	return Band{max(reference-width, 0), reference + width}
}

// Has tells whether a price is inside.
func (b Band) Has(price int64) bool { return b.Low <= price && price <= b.High }

// And has the prices that are inside both bands.
func (b Band) And(o Band) Band { return Band{max(b.Low, o.Low), min(b.High, o.High)} }

// MoneyDecimals is the unit of values, which makes instruments with other decimals comparable.
const MoneyDecimals = 4

// Shift multiplies n, which is not negative, by a power of ten from -18 to 18. It rounds down, and
// gives at most math.MaxInt64.
func Shift(n int64, digits int) int64 {
	switch {
	case digits == 0:
		return n
	case digits < 0:
		return n / powers[-digits]
	case n > math.MaxInt64/powers[digits]:
		return math.MaxInt64
	}
	return n * powers[digits]
}

// Power is 10 to the power of digits, from 0 to 18.
func Power(digits int) int64 { return powers[digits] }

var powers = [...]int64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18}

// Sum is a sum of values in 128 bits. It is never negative.
type Sum struct{ Hi, Lo uint64 }

// Add adds a value, which may be negative.
func (s *Sum) Add(value int64) {
	var carry uint64
	s.Lo, carry = bits.Add64(s.Lo, uint64(value), 0)
	s.Hi += uint64(value>>63) + carry
}

// Plus is the sum with a value, but at most math.MaxInt64.
func (s Sum) Plus(value int64) int64 {
	s.Add(value)
	if s.Hi != 0 || s.Lo > math.MaxInt64 {
		return math.MaxInt64
	}
	return int64(s.Lo)
}

// Position is what a participant has in one instrument, in units of quantity. Net is the day's buys
// less its sells. Open is the quantity of the open buys and of the open sells.
type Position struct {
	Net  int64
	Open [2]int64
}

// Positions are those of one instrument, by participant. Memory is taken a page at a time, for the
// participants that use the instrument.
type Positions struct{ pages []*[pageLen]Holding }

// Holding is a Position with the number of the open orders, and of the all-or-none orders and the
// stops among them.
type Holding struct {
	Position
	Orders, AllOrNone, Stops int32
}

const pageLen = 16

// Of gives a participant's position, to be changed.
func (p *Positions) Of(participant uint16) *Holding {
	page := int(participant / pageLen)
	if page >= len(p.pages) || p.pages[page] == nil {
		p.grow(page)
	}
	return &p.pages[page][participant%pageLen]
}

func (p *Positions) grow(page int) {
	for len(p.pages) <= page {
		p.pages = append(p.pages, nil)
	}
	p.pages[page] = new([pageLen]Holding)
}

// Get reads a participant's position.
func (p *Positions) Get(participant uint16) Holding {
	if page := int(participant / pageLen); page < len(p.pages) && p.pages[page] != nil {
		return p.pages[page][participant%pageLen]
	}
	return Holding{}
}

// Held yields the positions whose Net is not 0, by participant.
func (p *Positions) Held(yield func(uint16, *Position) bool) {
	for i, page := range p.pages {
		for k := 0; page != nil && k < pageLen; k++ {
			if page[k].Net != 0 && !yield(uint16(i*pageLen+k), &page[k].Position) {
				return
			}
		}
	}
}
