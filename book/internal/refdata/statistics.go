package refdata

import (
	"cmp"
	"math/bits"
)

// Statistics are an instrument's trades of the day. Prices in ticks, quantities in lots; all 0
// before the day's first trade, except Last, which stays over days. Snapshots have them as they lie
// in memory.
type Statistics struct {
	Last, LastQty   int64
	Open, High, Low int64
	Trades, Volume  uint64
	// NotionalHi, NotionalLo: the sum of price times quantity, 128 bits.
	NotionalHi, NotionalLo uint64
}

// Traded counts a trade.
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
	// the product fits: see MaxShares and MaxFeedPrice
	s.NotionalLo, carry = bits.Add64(s.NotionalLo, uint64(price)*uint64(qty), 0)
	s.NotionalHi += carry
}

// NewDay forgets all but the last trade of each instrument.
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

// SetPrice says when an operator has set an instrument's reference price: after the match number
// Match, and after so many of the day's Trades that stand.
type SetPrice struct {
	Given         bool
	Match, Trades uint64
}

// PriceIsSet reports whether an operator has set the reference price, and no later trade stands.
func (d *Data) PriceIsSet(number uint16) bool {
	e := &d.Entries[number]
	return e.Set.Given && e.Set.Trades == e.Before.Trades+d.Instruments[number].Day.Trades
}

// LastPrice is the price of an instrument's last trade, in units and not in ticks; 0: none, or
// PriceIsSet. That trade may be of an earlier revision, and off the tick.
func (d *Data) LastPrice(number uint16) int64 {
	if d.PriceIsSet(number) {
		return 0
	}
	return cmp.Or(d.Instruments[number].Day.Last*d.Instruments[number].Tick, d.Entries[number].Before.Last)
}

// InUnits are an instrument's trades of the day under all of its revisions, in units of price and
// quantity.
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
