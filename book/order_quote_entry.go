package book

import (
	"bytes"
	"cmp"

	"exchange/book/internal/levels"
)

// An entry of a mass quote sets a session's bid and offer in one instrument, in these steps:
//
//  1. A side that keeps its price, and does not grow, keeps its time priority too (keepQuote).
//  2. The old quotes of the other stated sides leave the book. So a maker never meets its own old
//     quote, and no old quote counts against its funds or limits.
//  3. Each of these sides is checked like a new order. If a check fails, the old quote is deleted.
//  4. An unfilled quote that comes to rest at once moves, with one event. Any other quote is
//     cancelled, and a new order takes its place. So a day's fills never add up in one order.
//  5. Stops trigger, and protection trips, after both sides (Market.followUp).
//
// In a busy instrument, the new order is accepted at once, and is queued in levels.Arrived. It is
// matched after the requests that arrived before it (Market.nextRequest). A later entry replaces it
// there, so a session never has more than two quotes in that queue.
//
// In this file, m.cmd is the Enter that massQuote has prepared.

// quoteChange is a side of an entry whose old quote, if there is one, has left the book (step 2).
type quoteChange struct {
	QuoteSide
	// old is the slot of the old quote, or 0. visible is true if the feed still shows that quote.
	old     uint32
	visible bool
}

// findQuote returns the slot of the session's quote, or 0. It first ends a void quote.
func (m *Market) findQuote(instrument uint16, side Side) uint32 {
	var name ClientID
	m.venue.setQuoteName(&name, instrument, side)
	slot, _ := m.findSessionOrder(m.cmd.Session, &name)
	return slot
}

// cancelQuote cancels the quote in a slot, which may be 0, and reports that to its owner. If an
// auction may be filling the quote, a sweep cancels the rest after the fills.
func (m *Market) cancelQuote(slot uint32, why Reason) {
	switch o := m.order(slot); {
	case slot == 0:
	case !m.venue.allocated(&m.orders, slot):
		m.end(slot, why, nil)
	case !m.isVoid(slot):
		m.sweep(sweep{whose: ofSession, of: o.Session, only: onlyQuotes, why: why,
			instrument: o.Instrument, side: o.side(), flags: OneSide})
	}
}

// setQuote executes one entry of a mass quote.
func (m *Market) setQuote(entry *Quote) {
	if !m.ref.Has(entry.Instrument) {
		for side := Buy; side <= Sell; side++ {
			if entry.Sides[side].Stated && m.quoting.message.refused == NoReason {
				m.rejectQuote(entry, side, UnknownInstrument)
			}
		}
		return
	}
	c := m.cmd
	c.Instrument = m.ref.Current(entry.Instrument)
	c.ClientID = ClientID{}
	*entryID(c.ClientID.raw()) = [MaxQuoteEntryID]byte(entry.ID[:])
	if m.venue.of[c.Instrument].behindAuction.len != 0 {
		m.releaseAfterAuctions() // The requests that have waited for an auction go first.
	}
	var changes [2]quoteChange
	m.readChanges(entry, &changes)
	for side := Buy; side <= Sell; side++ {
		m.keepQuote(side, &changes[side])
	}
	for side := range changes {
		if ch := &changes[side]; ch.Stated && ch.old != 0 {
			ch.visible = m.orders.visible(ch.old)
			m.withdraw(ch.old)
		}
	}
	// The side that meets no order goes first, so that the feed never shows a crossed book. Both
	// sides can meet orders only if one of them fails.
	first := Buy
	if m.meetsOrder(&changes, Buy) {
		first = Sell
		if m.meetsOrder(&changes, Sell) {
			m.dropOldQuote(&changes[Buy], changes[Buy].Reason)
		}
	}
	match := m.counters.match
	m.changeQuote(entry, &changes, first, false)
	hasLeftWork := m.counters.match != match || m.orders.Of(c.Instrument)[levels.Paused].Best != 0
	m.changeQuote(entry, &changes, 1-first, hasLeftWork)
	m.followUp()
}

// meetsOrder reports whether a changed side crosses the other side's old quote, or a displayed
// order. Hidden orders do not count, because the sequence of the events would reveal them.
func (m *Market) meetsOrder(changes *[2]quoteChange, side Side) bool {
	ch, old := &changes[side], changes[1-side].old
	if !ch.enters() {
		return false
	}
	var o order
	o.Instrument, o.Side, o.Price = m.cmd.Instrument, uint8(side), ch.Price
	if old != 0 && o.crosses(m.order(old).Price) {
		return true
	}
	if !m.mayTradeAtOnce(&o) {
		return false
	}
	best := m.bestKnown(o.Instrument, 1-side)
	return best != 0 && o.crosses(best)
}

// readChanges fills in an entry's sides in the instrument's current ticks and lots, with the
// reasons that do not depend on the book.
func (m *Market) readChanges(entry *Quote, changes *[2]quoteChange) {
	number := m.cmd.Instrument
	for side := Buy; side <= Sell; side++ {
		ch := &changes[side]
		ch.QuoteSide, ch.old = entry.Sides[side], m.findQuote(number, side)
		if number != entry.Instrument && ch.enters() {
			v := conversion{from: m.Instrument(entry.Instrument), to: m.Instrument(number)}
			v.prices(&ch.Price)
			v.quantities(&ch.Qty)
			ch.Reason = cmp.Or(ch.Reason, v.why)
		}
		if ch.enters() && (entry.ID[0] <= NumberedID || entry.ID[MaxQuoteEntryID] != 0) {
			ch.Reason = UnsupportedOrder
		}
		if why := m.quoting.message.refused; why != NoReason {
			ch.Reason = why
		}
	}
	bid, offer := &changes[Buy], &changes[Sell]
	if bid.enters() && offer.enters() && bid.Reason|offer.Reason == NoReason && offer.Price > 0 && bid.Price >= offer.Price {
		bid.Reason, offer.Reason = QuoteCrossed, QuoteCrossed
	}
}

// keepQuote does step 1, and clears ch.Stated if that completes the side. It also handles an old
// quote that cannot leave the book now, because an auction may be filling it.
func (m *Market) keepQuote(side Side, ch *quoteChange) {
	if !ch.Stated || ch.old == 0 {
		return
	}
	o, allocated := m.order(ch.old), m.venue.allocated(&m.orders, ch.old)
	off := int64(o.Open) - ch.Qty
	if ch.Reason == NoReason && ch.Price == o.Price && ch.Qty > 0 && off >= 0 && (off == 0 || !allocated) &&
		m.hasTermsOfMessage(ch.old) {
		ch.Stated = false
		before, renamed := m.renameQuote(ch.old)
		var e *Event
		switch {
		case off != 0:
			e = m.shrink(ch.old, uint32(off))
		case renamed:
			e = m.orderEvent(Reduced, ch.old)
		default:
			return
		}
		e.OrigID = before
		m.sendQuietly(e)
	} else if allocated {
		if ch.enters() {
			ch.Reason = cmp.Or(ch.Reason, AuctionUnderWay)
		}
		why := UserRequest
		if ch.Reason != NoReason {
			why = AuctionUnderWay // The side's own reason may be a limit, whose value no sweep keeps.
		}
		m.cancelQuote(ch.old, why)
		ch.old = 0
	}
}

// hasTermsOfMessage reports whether a quote has the optional fields and the mode of self-trade
// prevention that the mass quote states.
func (m *Market) hasTermsOfMessage(slot uint32) bool {
	has, stated := m.details.fieldsOfOrder(&m.orders, slot), m.quoting.message.fields
	return m.order(slot).selfTrade() == m.cmd.SelfTrade && (len(has)|len(stated) == 0 || bytes.Equal(has, stated))
}

// renameQuote gives a quote the id of the current entry, and returns its previous id. The index of
// open orders does not read that part of a name.
func (m *Market) renameQuote(slot uint32) (before ClientID, renamed bool) {
	id, next := entryID(&m.order(slot).Name), entryID(m.cmd.ClientID.raw())
	*(*[MaxQuoteEntryID]byte)(before[:]) = *id
	renamed, *id = *id != *next, *next
	return before, renamed
}

// mayTradeAtOnce is a cheap check that saves the exact ones for most quotes.
func (m *Market) mayTradeAtOnce(o *order) bool {
	return m.orders.crossesAny(o) && !m.venue.collects(o.Instrument, Day)
}

// changeQuote does steps 3 and 4 for one side. If waits is true, the new quote is queued even if
// the instrument is not busy.
func (m *Market) changeQuote(entry *Quote, changes *[2]quoteChange, side Side, waits bool) {
	c, ch := m.cmd, &changes[side]
	if !ch.Stated {
		return
	}
	c.Side, c.Price, c.Qty = side, ch.Price, ch.Qty
	why := ch.Reason
	if why == NoReason && ch.Qty != 0 {
		why = m.quoteReason()
	}
	if why != NoReason || ch.Qty == 0 {
		m.dropOldQuote(ch, why)
		if why != NoReason && m.quoting.message.refused == NoReason {
			m.rejectQuote(entry, side, why)
		}
		return
	}
	if !changes[1-side].Stated {
		m.cancelReachedQuote()
	}
	waits = waits || m.busy(c.Instrument)
	if ch.old == 0 || waits || !m.moveQuote(ch) {
		m.dropOldQuote(ch, NoReason)
		m.enterQuote(waits)
	}
}

// quoteReason returns the reason why the command's side may not enter the book, or NoReason.
func (m *Market) quoteReason() Reason {
	c := m.cmd
	if why := m.termsReason(&m.ref.Instruments[c.Instrument], Limit, c.Price, c.Qty, true); why != NoReason {
		return why
	}
	switch why := m.phaseReason(c.Instrument, Day, 0, 0); {
	case why != NoReason:
		return why
	case m.orderShareUsed(c.Session):
		return ShareOfOrdersFull
	case m.hasLimits(c.Session, c.Instrument):
		return m.entryLimitReason(c.Price)
	}
	return NoReason
}

// cancelReachedQuote cancels the session's quote on the other side, which the entry has left as it
// is, if the command's side would trade with it.
func (m *Market) cancelReachedQuote() {
	c := m.cmd
	if slot := m.findQuote(c.Instrument, 1-c.Side); slot != 0 && m.order(slot).crosses(c.Price) {
		m.cancelQuote(slot, SelfTradePrevented)
	}
}

// moveQuote puts an old quote back into the book with the command's price and quantity. It returns
// false if a new order must take the quote's place instead.
func (m *Market) moveQuote(ch *quoteChange) bool {
	c, o := m.cmd, m.order(ch.old)
	if !ch.visible || o.cum() != 0 || !m.hasTermsOfMessage(ch.old) {
		return false
	}
	old := o.Core
	o.Price, o.Qty, o.Open = c.Price, uint32(c.Qty), uint32(c.Qty)
	if m.mayTradeAtOnce(o) && m.meets(o) || m.levelsUsed(o) {
		o.Core = old
		return false
	}
	before, _ := m.renameQuote(ch.old)
	m.counters.ref++
	o.Ref = m.counters.ref
	o.FeeBound = m.feeBoundOf(c.Session, c.Instrument)
	m.keepValuation(ch.old, false)
	e := m.orderEvent(Replaced, ch.old)
	e.OldRef, e.OrigID = old.Ref, before
	m.onFeed(e, feedReplace)
	m.sendQuietly(e)
	m.rest(ch.old)
	m.retryAfter(o)
	return true
}

// dropOldQuote ends a side's old quote, if it has one. The argument why is the reason for which the
// side has failed, or NoReason. The owner gets a report only after a failure.
func (m *Market) dropOldQuote(ch *quoteChange, why Reason) {
	if ch.old == 0 {
		return
	}
	e := m.orderEvent(Cancelled, ch.old)
	m.venue.setEventReason(e, cmp.Or(why, UserRequest))
	e.Leaves = 0
	if ch.visible {
		m.onFeed(e, feedDelete)
	}
	if why == NoReason {
		m.sendQuietly(e)
	} else {
		m.send(e, m.cmd.Session)
	}
	m.forget(ch.old, e.Reason)
	ch.old = 0
}

// enterQuote accepts the command's side as a new order, and matches or queues it.
func (m *Market) enterQuote(waits bool) {
	c := m.cmd
	m.venue.setQuoteName(&c.ClientID, c.Instrument, c.Side)
	slot := m.admit(m.ids.Look(c.Session, c.ClientID.raw()), c.Price)
	m.orders.termsOf(slot) // Only an order with terms is tested for being a quote.
	m.countQuote(c.Session, 1)
	m.keepValuation(slot, false)
	m.sendQuietly(m.orderEvent(Accepted, slot))
	if !waits {
		m.arrive(slot, 0)
		return
	}
	m.backlogOf(c.Instrument)
	m.enqueue(slot, levels.Arrived, 0, false)
	m.matching.keep(m.order(slot).ID, arrival{index: m.counters.index})
}

// rejectQuote records a failed side as a rejected order, and answers it.
func (m *Market) rejectQuote(entry *Quote, side Side, why Reason) {
	e := m.event(Rejected)
	e.Side, e.Price, e.Qty, e.Conditions = side, entry.Sides[side].Price, entry.Sides[side].Qty, Quoted
	if entry.ID[0] > NumberedID {
		e.ClientID = entry.ID
	}
	if m.ref.Has(entry.Instrument) {
		e.Instrument = entry.Instrument
	}
	m.describeIncoming(e)
	m.venue.setEventReason(e, why)
	m.sendQuietly(e)
	m.answerSide(entry, side, why)
}
