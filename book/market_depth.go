package book

import (
	"exchange/book/internal/levels"
	"exchange/book/internal/refdata"
)

// Best returns the best displayed price of a side, in ticks. ok is false if the side displays no
// order.
func (m *Market) Best(instrument uint16, side Side) (price int64, ok bool) {
	var best [1]PriceLevel
	ok = len(m.Depth(instrument, side, 1, best[:0])) > 0
	return best[0].Price, ok
}

// Statistics sum up an instrument's trades of the day: Last and LastQty, Open, High, Low, Trades,
// Volume, and the sum of price times quantity. Prices are in ticks and quantities are in lots,
// except in the result of Market.StatisticsInUnits.
type Statistics refdata.Statistics

// StatisticsInUnits returns an instrument's statistics for the whole day, including trades from
// before a change of its tick or lot size. Prices and quantities are in the units of the
// instrument's Decimals, not in ticks and lots.
func (m *Market) StatisticsInUnits(instrument uint16) Statistics {
	return Statistics(m.ref.InUnits(instrument))
}

// Statistics returns an instrument's statistics of the day, counted from the last change of its
// tick or lot size.
func (m *Market) Statistics(instrument uint16) Statistics {
	return Statistics(m.ref.Instruments[instrument].Day)
}

// EarlierTrade returns the price and quantity of an instrument's last trade, if that trade took
// place before a change of the tick or lot size. Otherwise it returns 0, 0. The values are in the
// units of the instrument's Decimals.
func (m *Market) EarlierTrade(instrument uint16) (price, qty int64) {
	if before := &m.ref.Entries[instrument].Before; m.ref.Instruments[instrument].Day.LastQty == 0 {
		return before.Last, before.LastQty
	}
	return 0, 0
}

// PriceLevel is the displayed part of one price level.
type PriceLevel struct {
	Price, Qty int64
	Orders     int
	// Stamp is the index of the last command that changed the displayed part of the level. Changes
	// to hidden quantity do not affect it.
	Stamp uint64
}

// Depth appends the best n displayed levels of a side to dst, best first. It leaves out hidden
// quantity.
func (m *Market) Depth(instrument uint16, side Side, n int, dst []PriceLevel) []PriceLevel {
	ladder := &m.orders.Of(instrument)[side]
	for li := m.orders.ShownFrom(ladder, ladder.Best); li != 0 && n > 0; {
		l := m.orders.Level(li)
		if l.Shown != 0 {
			dst = append(dst, PriceLevel{Price: l.Price, Qty: l.Shown, Orders: int(l.Seen), Stamp: l.Stamp})
			n--
		}
		li = m.orders.ShownFrom(ladder, l.Worse)
	}
	return dst
}

// RestingOrder describes an open order, which rests in the book or waits outside it.
type RestingOrder struct {
	OrderID, Ref uint64
	Session      uint16
	Side         Side
	Type         OrderType
	TIF          TimeInForce
	Conditions   Conditions
	SelfTrade    SelfTrade
	Price        int64
	Qty, Open    int64
	// Shown is the part of Open that the market data displays.
	Shown int64
	// Display, Trail and Expire have the same meaning as in Command. StopPrice is the current stop
	// price, which may have moved if the order is a trailing stop.
	Display, StopPrice, Trail, Expire int64
	ClientID                          ClientID
}

// RestingOrders appends the orders of one side of the book to dst, in priority order. It includes
// hidden orders.
func (m *Market) RestingOrders(instrument uint16, side Side, dst []RestingOrder) []RestingOrder {
	return m.ordersIn(instrument, levels.InBook+uint8(side), dst)
}

// WaitingOrders appends to dst a side's orders that wait outside the book, except those that wait
// for an auction (see HeldOrders). The all-or-none orders come first, best price first. The stops
// follow, in the order in which they would trigger. The accepted orders that are queued for
// matching come last.
func (m *Market) WaitingOrders(instrument uint16, side Side, dst []RestingOrder) []RestingOrder {
	dst = m.ordersIn(instrument, levels.Stopped+uint8(side), m.ordersIn(instrument, levels.AllOrNones+uint8(side), dst))
	for ladder := levels.Paused; ladder < levels.Ladders; ladder++ {
		for s := m.orders.First(&m.orders.Of(instrument)[ladder]); s != 0; s = m.orders.After(s) {
			if m.order(s).side() == side {
				dst = append(dst, m.resting(s))
			}
		}
	}
	return dst
}

// EachResting calls the callback for each order that RestingOrders would return, until the callback
// returns false. It reports whether the callback returned true for all orders.
func (m *Market) EachResting(instrument uint16, side Side, give func(RestingOrder) bool) (whole bool) {
	for s := m.orders.First(&m.orders.Of(instrument)[levels.InBook+uint8(side)]); s != 0; s = m.orders.After(s) {
		if !give(m.resting(s)) {
			return false
		}
	}
	return true
}

func (m *Market) ordersIn(instrument uint16, ladder uint8, dst []RestingOrder) []RestingOrder {
	for s := m.orders.First(&m.orders.Of(instrument)[ladder]); s != 0; s = m.orders.After(s) {
		dst = append(dst, m.resting(s))
	}
	return dst
}

func (m *Market) resting(slot uint32) RestingOrder {
	o := m.order(slot)
	r := RestingOrder{
		OrderID: o.ID, Ref: o.Ref, Session: o.Session, Side: o.side(), Type: o.typ(), TIF: o.tif(),
		Conditions: o.conditions(), SelfTrade: o.selfTrade(),
		Price: o.Price, Qty: int64(o.Qty), Open: int64(o.Open), Shown: int64(m.orders.Slice(slot)),
		ClientID: m.clientIDOf(o.Session, &o.Name),
	}
	if m.isQuote(o) {
		r.Conditions |= Quoted
	}
	if !m.orders.visible(slot) || m.venue.peakSpent(&m.orders, slot) {
		r.Shown = 0
	}
	if o.Marks&levels.HasTerms != 0 {
		t := m.orders.Terms(slot)
		r.Display, r.StopPrice, r.Trail, r.Expire = int64(t.Display), t.Stop, t.Trail, t.Expire
	}
	return r
}
