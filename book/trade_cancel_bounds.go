package book

import (
	"cmp"

	"exchange/book/internal/levels"
	"exchange/book/internal/trades"
)

// A trade cancel or a correction must not move money in a way that no order could:
//
//  1. A correction does not take a trade below the instrument's MinValue.
//  2. A correction does not make a buyer pay more than its limit, its budget or its funds.
//  3. Against a seller, and against a buyer without a limit, the price moves by at most
//     slackPercent from that of the first trade. A seller's limit may allow more.
//  4. If cover is required, no currency's Unfunded grows on behalf of a participant that needs
//     cover. That would happen after the participant's funds were ended.
//  5. No balance is moved for a person whose name has gone to another one. Nobody could reach it.

// slackPercent is the bound of step 3.
const slackPercent = 10

// boundsReason returns the reject reason if the record breaks one of these rules. Its price and
// quantity have been checked.
func (r *TradeCancel) boundsReason(m *Market, t *trades.Trade) Reason {
	u, s := m.ref.units(t.Instrument), m.settlementOf(t)
	var price, lots int64
	if r.Price|r.Qty != 0 {
		price = cmp.Or(r.Price/u.tick, s.price)
		lots = cmp.Or(r.Qty/u.lot, s.lots)
	}
	least := m.ref.Entries[t.Instrument].MinValue
	wasBelow := u.isBelow(u.value(uint64(s.price*s.lots)), least)
	switch {
	case lots != 0 && !wasBelow && u.isBelow(u.value(uint64(price*lots)), least):
		return BelowMinValue
	case price > s.price && !m.buyerAllows(t, price, lots):
		return BeyondOrderLimit
	case lots != 0 && price < s.price && !m.sellerAllows(t, price):
		return BeyondOrderLimit
	case m.isReplacedWithFunds(s.parties[Buy]) || m.isReplacedWithFunds(s.parties[Sell]):
		return ParticipantRemoved
	case m.ledger.coverRequired && m.ledger.involvesFunds(s.parties):
		return m.ledger.coverReason(reversalLegs(m.product(t.Instrument), s, price, lots), s.match)
	}
	return NoReason
}

func (m *Market) isReplacedWithFunds(participant uint16) bool {
	return m.ref.Participants[participant].Replaced && m.ledger.accounts[participant].funded
}

// orderBound is what an order says about the prices of its fills. price is its limit or its budget;
// 0: it has neither. notional is the sum of its fills.
type orderBound struct {
	typ             OrderType
	price, notional int64
}

// boundOf returns the bound of one of a trade's orders, unless the market has forgotten the order.
func (m *Market) boundOf(t *trades.Trade, side Side) (b orderBound, known bool) {
	id, session := t.Orders[side], t.Sessions[side]
	if slot := m.orders.FindID(session, id); slot != 0 {
		o := m.order(slot)
		return orderBound{o.typ(), o.Price, o.Notional}, true
	}
	over := m.ids.OfOrder(id)
	if over == nil || levels.KindOf(over.Kind).Session != session {
		return b, false
	}
	notional := over.Notional + m.venue.trades.AdjustmentOf(id).Notional
	return orderBound{OrderType(levels.KindOf(over.Kind).Type), over.Price, notional}, true
}

// buyerAllows reports whether a correction may raise a trade's price.
func (m *Market) buyerAllows(t *trades.Trade, price, lots int64) bool {
	b, known := m.boundOf(t, Buy)
	sum := b.notional - t.Price*int64(t.Qty) + price*lots
	switch {
	case !known:
		return false
	case b.typ == Budget:
		return sum <= b.price
	case b.price != 0:
		return price <= b.price
	}
	if m.sessions.All[t.Sessions[Buy]].IsWeb() {
		entered := m.WebOrder(t.Sessions[Buy], t.Orders[Buy], nil)
		u, rate := m.ref.units(t.Instrument), max(t.Fees.Rates[Buy], 0)
		if entered == nil || entered.Funds != 0 && sum > u.spendable(entered.Funds, Buy, rate) {
			return false
		}
	}
	return m.withinSlack(t, price)
}

// sellerAllows reports whether a correction may lower a trade's price.
func (m *Market) sellerAllows(t *trades.Trade, price int64) bool {
	b, _ := m.boundOf(t, Sell)
	return b.typ != Budget && b.price != 0 && price >= b.price || m.withinSlack(t, price)
}

// withinSlack compares a price with that of the first trade of a chain of corrections, so that
// several corrections reach no further than one. It is false if that price is no longer known.
func (m *Market) withinSlack(t *trades.Trade, price int64) bool {
	first := t
	if original, _ := m.venue.trades.Origin(t.Match); original != t.Match {
		first = m.venue.trades.Find(original)
	}
	return first != nil && max(price-first.Price, first.Price-price)*100 <= first.Price*slackPercent
}
