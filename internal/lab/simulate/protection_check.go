package simulate

import (
	"cmp"
	"slices"

	"exchange/book"
)

// protectionRules follow the guarded instrument by its commands and events alone. At each trade
// both orders must be alive by their own terms, the price must be inside the collar that held for
// them, and no limit may be passed (docs/reference/book).
type protectionRules struct {
	listed bool
	sent   int // orders of both bidders
	orders map[uint64]*guardedOrder
	// expires is by client id: an order that waits for its turn is accepted in a later command.
	expires map[book.ClientID]int64
	firms   [2]guardedFirm
	last    int64 // price in ticks; 0: there was no trade
	// auction is when the auction under way began, and the reference price then; 0: none is.
	auction struct{ at, reference int64 }
	// leftAt is when the first bidder's connection ended; 0: it has one. overdue: its grace has
	// ended in an outage.
	leftAt  int64
	overdue bool
	// hunts is how many orders the second bidder is to send against those that must not trade.
	hunts  int
	others []book.Event
}

type guardedOrder struct {
	firm                int
	side                book.Side
	limit, expire, open int64 // limit 0: it has none
	// reference is the price that its collar lies around; 0: it has not begun to trade.
	reference int64
	value     int64 // of its fills
	immediate bool  // it never counts as open
	cancelled bool  // its session's cancel on disconnect has come
}

type guardedFirm struct {
	book.ParticipantLimits
	traded, position int64
}

func (r *protectionRules) count(is func(*guardedOrder) bool) (n int) {
	for _, o := range r.orders {
		if is(o) {
			n++
		}
	}
	return n
}

// follow checks a command's events, as far as they concern the instrument and its bidders. It gives
// the other events, valid until the next call.
func (p *protections) follow(m *book.Market, c *book.Command, events []book.Event) []book.Event {
	if p == nil {
		return events
	}
	var sessions [2]uint16
	for i, b := range p.bidders {
		sessions[i], _ = m.SessionByName(b.name + ">" + venue)
	}
	number, listed := m.InstrumentBySymbol(guardedSymbol)
	p.listed, p.others = listed && m.InstrumentRules(number).Collar != 0, p.others[:0]
	if sessions[0] != 0 {
		p.followSession(c, sessions[0], m.Session(sessions[0]))
	}
	if p.listed { // the operator only raises it
		p.firms[1].MaxDayValue = m.Exposure(m.Session(sessions[1]).Participant).MaxDayValue
	}
	if c.Kind == book.Enter && c.Expire != 0 {
		p.expires[c.ClientID] = c.Expire
	}
	for i := range events {
		e := &events[i]
		if firm := slices.Index(sessions[:], e.Session); e.Session != 0 && firm >= 0 || listed && e.Instrument == number {
			p.take(e, firm, i > 0 && events[i-1].Kind == book.Filled)
		} else {
			p.others = append(p.others, *e)
		}
	}
	return p.others
}

// followSession notes when the first bidder leaves, and when the cancel of its orders is due.
func (p *protections) followSession(c *book.Command, number uint16, s book.Session) {
	if s.Connected {
		p.leftAt, p.overdue = 0, false
		return
	}
	p.leftAt = cmp.Or(p.leftAt, c.Time)
	if c.Kind == book.CancelSession && c.Session == number && c.Epoch == s.Epoch ||
		p.overdue && c.Time > p.leftAt+int64(outageLength/2) {
		for _, o := range p.orders {
			if o.firm == 0 && !o.cancelled && p.auction.at == 0 { // an auction has fixed its fills before
				o.cancelled, p.hunts = true, 3
			}
		}
	}
}

func (p *protections) take(e *book.Event, firm int, afterFill bool) {
	reference := cmp.Or(p.last, guardedPrice)
	switch e.Kind {
	case book.Accepted:
		o := &guardedOrder{firm: firm, side: e.Side, expire: p.expires[e.ClientID], open: e.Leaves, immediate: e.TIF == book.ImmediateOrCancel}
		p.orders[e.OrderID] = o
		if e.Type == book.Limit {
			o.limit, o.reference = e.Price, reference
		}
		p.checkOpenValue(e, firm)
	case book.Cancelled:
		delete(p.orders, e.OrderID)
		if e.Reason.IsLimit() {
			p.w.came[stoppedByLimits]++
		}
	case book.Uncrossed:
		p.auction.at = 0
	case book.Filled:
		if e.Code != 0 && p.auction.at == 0 {
			p.auction.at, p.auction.reference = e.Time, reference
		}
		p.checkFill(e, reference)
		if afterFill && !e.Resting {
			p.last = e.LastPrice
			p.w.came[guardedTrades]++
		}
	}
}

// checkFill checks one side of a trade. reference is the last price before it.
func (p *protections) checkFill(e *book.Event, reference int64) {
	o, at := p.orders[e.OrderID], cmp.Or(p.auction.at, e.Time)
	if o == nil {
		p.w.violated("command %d: order %d trades after it has ended", e.Index, e.OrderID)
		return
	}
	if e.Code != 0 && o.limit == 0 {
		o.reference = p.auction.reference
	}
	o.reference = cmp.Or(o.reference, reference)
	f, sign, value := &p.firms[o.firm], 1-2*int64(o.side), e.LastPrice*priceTick*e.LastQty
	o.open, o.value, f.traded, f.position = o.open-e.LastQty, o.value+value, f.traded+value, f.position+sign*e.LastQty
	fault := ""
	switch {
	case o.expire != 0 && o.expire <= at:
		fault = "after its expiry"
	case o.cancelled:
		fault = "after its session's cancel on disconnect was due"
	case o.open < 0 || o.limit != 0 && sign*(e.LastPrice-o.limit) > 0:
		fault = "beyond its own terms"
	case sign*(e.LastPrice-o.reference)*10_000 > o.reference*guardedCollar:
		fault = "outside its collar"
	case o.value > largeLots*lotValue:
		fault = "beyond max_value"
	case f.MaxDayValue != 0 && f.traded > f.MaxDayValue:
		fault = "beyond max_day_value"
	case f.MaxPosition != 0 && max(f.position, -f.position) > f.MaxPosition:
		fault = "beyond max_position"
	}
	if fault != "" {
		p.w.violated("command %d: order %d trades %d at %d, %s: %+v", e.Index, e.OrderID, e.LastQty, e.LastPrice, fault, *o)
	}
	if o.open == 0 {
		delete(p.orders, e.OrderID)
	}
}

// checkOpenValue: the open limit orders of a firm are within its max_open_value.
func (p *protections) checkOpenValue(e *book.Event, firm int) {
	open := int64(0)
	for _, o := range p.orders {
		if o.firm == firm && !o.immediate {
			open += o.limit * priceTick * o.open
		}
	}
	if limit := p.firms[firm].MaxOpenValue; limit != 0 && open > limit {
		p.w.violated("command %d: with order %d its firm has %d open, beyond max_open_value", e.Index, e.OrderID, open)
	}
}
