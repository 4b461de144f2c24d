package book

import (
	"exchange/book/internal/levels"
	"exchange/book/internal/refdata"
)

// Best returns the best price of a side that is shown, in ticks; false: nothing is.
func (m *Market) Best(instrument uint16, side Side) (price int64, ok bool) {
	var best [1]PriceLevel
	ok = len(m.Depth(instrument, side, 1, best[:0])) > 0
	return best[0].Price, ok
}

// Statistics are an instrument's trades of the day: Last and LastQty, Open, High, Low, Trades,
// Volume, and the sum of price times quantity. Prices are in ticks, quantities in lots.
type Statistics refdata.Statistics

// StatisticsInUnits returns an instrument's trades of the day under all of its revisions. Prices
// and quantities are in the units of its Decimals, not in ticks and lots.
func (m *Market) StatisticsInUnits(instrument uint16) Statistics {
	return Statistics(m.ref.InUnits(instrument))
}

// Statistics returns an instrument's trades of the day since its last revision.
func (m *Market) Statistics(instrument uint16) Statistics {
	return Statistics(m.ref.Instruments[instrument].Day)
}

// EarlierTrade returns an instrument's last trade in units, if that was under an earlier revision.
func (m *Market) EarlierTrade(instrument uint16) (price, qty int64) {
	if before := &m.ref.Entries[instrument].Before; m.ref.Instruments[instrument].Day.LastQty == 0 {
		return before.Last, before.LastQty
	}
	return 0, 0
}

// PriceLevel is one price of a side as it is shown.
type PriceLevel struct {
	Price, Qty int64
	Orders     int
	// Stamp is the index of the command that last changed what is shown of the level; what nobody
	// sees leaves no trace in it.
	Stamp uint64
}

// Depth appends the side's best n levels that are shown, best first. What is hidden of them is left
// out.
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

// RestingOrder is an open order.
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
	// Shown is how much of Open others see.
	Shown int64
	// Display, StopPrice, Trail, Expire as in the order's command, the stop price as it is now.
	Display, StopPrice, Trail, Expire int64
	ClientID                          ClientID
}

// RestingOrders appends the orders in the side's book in the order in which they would trade,
// hidden ones too.
func (m *Market) RestingOrders(instrument uint16, side Side, dst []RestingOrder) []RestingOrder {
	return m.ordersIn(instrument, levels.InBook+uint8(side), dst)
}

// WaitingOrders appends the side's orders that are not in its book: all-or-none orders best price
// first, then stops, the one reached first before the others, then the incoming orders that wait
// for their turn.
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

// EachResting gives the orders of RestingOrders to a function, one after the other, until it
// returns false; whole reports whether it never did.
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
		OrderID: o.ID, Ref: o.Ref, Session: o.Session, Side: o.side(), Type: o.typ(), TIF: o.tif(), Conditions: o.conditions(), SelfTrade: o.selfTrade(),
		Price: o.Price, Qty: int64(o.Qty), Open: int64(o.Open), Shown: int64(m.orders.Slice(slot)), ClientID: o.Name,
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
