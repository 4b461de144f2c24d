package refdata

import (
	"cmp"
	"math/bits"
)

// Statistics summarizes an instrument's trades of the day. In Listed.Day, prices are in ticks and
// quantities are in lots. All fields are 0 before the day's first trade, except Last and LastQty,
// which keep their values from earlier days. Snapshots store the bytes unchanged, so the layout is
// fixed.
type Statistics struct {
	Last, LastQty   int64
	Open, High, Low int64
	Trades, Volume  uint64
	// NotionalHi and NotionalLo are the two halves of the 128-bit sum of price times quantity.
	NotionalHi, NotionalLo uint64
}

// Traded adds a trade to the instrument's statistics of the day.
func (l *Listed) Traded(price int64, qty uint32) {
	s := &l.Day
	if s.Trades == 0 {
		s.Open, s.High, s.Low = price, price, price
	}
	s.Last, s.LastQty = price, int64(qty)
	s.High, s.Low = max(s.High, price), min(s.Low, price)
	s.Trades++
	s.Volume += uint64(qty)
	var carry uint64
	// The product fits in 64 bits, because price is at most MaxFeedPrice and qty is at most
	// MaxShares.
	s.NotionalLo, carry = bits.Add64(s.NotionalLo, uint64(price)*uint64(qty), 0)
	s.NotionalHi += carry
}

// NewDay resets the statistics of all instruments, except Last and LastQty. A reference price that
// an operator has set stays in effect if no trade has followed it.
func (d *Data) NewDay() {
	for i := range d.Instruments {
		if set := &d.Entries[i].Set; d.PriceIsSet(uint16(i)) {
			set.Trades = 0
		} else {
			*set = SetPrice{}
		}
		for _, s := range [...]*Statistics{&d.Instruments[i].Day, &d.Entries[i].Before} {
			*s = Statistics{Last: s.Last, LastQty: s.LastQty}
		}
	}
}

// SetPrice records when an operator set an instrument's reference price. Given is true if that has
// happened. Match is the last match number at that time. Trades counts today's uncancelled trades
// in the instrument that preceded the change.
type SetPrice struct {
	Given         bool
	Match, Trades uint64
}

// PriceIsSet reports whether an operator has set the reference price, and the instrument has had no
// trade since then. Cancelled trades do not count.
func (d *Data) PriceIsSet(number uint16) bool {
	e := &d.Entries[number]
	return e.Set.Given && e.Set.Trades == e.Before.Trades+d.Instruments[number].Day.Trades
}

// LastPrice returns an instrument's last price, in units of price and not in ticks. It returns 0 if
// there is no last trade, or if PriceIsSet is true. The trade may be older than a change of the
// instrument's tick size, so the price need not be a multiple of the current tick size.
func (d *Data) LastPrice(number uint16) int64 {
	if d.PriceIsSet(number) {
		return 0
	}
	return cmp.Or(d.Instruments[number].Day.Last*d.Instruments[number].Tick, d.Entries[number].Before.Last)
}

// InUnits returns the day's statistics of an instrument. They include the trades of its earlier
// revisions, that is, from before a change of its tick or lot size. So the result is in units of
// price and quantity, and not in ticks and lots.
func (d *Data) InUnits(number uint16) Statistics {
	l, s := &d.Instruments[number], d.Entries[number].Before
	day := &l.Day
	if day.LastQty != 0 {
		s.Last, s.LastQty = day.Last*l.Tick, day.LastQty*l.Lot
	}
	if day.Trades == 0 {
		return s
	}
	if s.Trades == 0 {
		s.Open, s.Low = day.Open*l.Tick, day.Low*l.Tick
	}
	s.High, s.Low = max(s.High, day.High*l.Tick), min(s.Low, day.Low*l.Tick)
	s.Trades, s.Volume = s.Trades+day.Trades, s.Volume+day.Volume*uint64(l.Lot)
	unit := uint64(l.Tick * l.Lot)
	hi, lo := bits.Mul64(day.NotionalLo, unit)
	lo, carry := bits.Add64(s.NotionalLo, lo, 0)
	s.NotionalHi, s.NotionalLo = s.NotionalHi+day.NotionalHi*unit+hi+carry, lo
	return s
}
