package book

import (
	"slices"

	"exchange/book/internal/clientid"
)

// Only older cluster versions reach this file. It has their forms of requests and answers:
//
//	appendBookByBook    versions 1 to 5 (listsOldestFirst)
//	supportsOldRequest  versions 1 to 10 (knowsAllFIXRequests)
//	appendHaltOfEach    versions 1 to 11 (haltsWholeMarket)
//	mayHaveTodaysOrder  versions 16 to 20 (trustsPastMassCancelIDs)

// appendBookByBook appends the slots of a session's open orders, instrument by instrument. Within
// each side of a book, the orders are in priority order.
func (m *Market) appendBookByBook(slots []uint32, session uint16) []uint32 {
	for slot := range m.orders.All {
		if m.order(slot).Session == session {
			slots = append(slots, slot)
		}
	}
	return slots
}

// supportsOldRequest reports whether cluster versions 1 to 10 can execute a request. They cannot
// find an order by its order id, fill in terms that a request leaves out, select orders by account,
// or give an order's status to a drop-copy session (see knowsAllFIXRequests).
func (m *Market) supportsOldRequest(c *Command) bool {
	switch {
	case c.Kind == Status && int(c.Session) < len(m.sessions.All) && m.sessions.All[c.Session].Flags&DropCopy != 0:
		return false
	case c.Kind == MassCancel, c.Kind == Status && c.Code == StatusOfAll:
		return c.OrigID[0] == 0
	case c.Kind == Replace:
		priced := !unpriced.has(c.Type)
		return !c.namesByOrderID() && !c.Says(KeepsQty|AnyInstrument) && (!c.Says(KeepsPrice) || !priced)
	case c.Kind == Cancel, c.Kind == Status:
		return !c.namesByOrderID()
	}
	return true
}

// appendHaltOfEach appends one halt command for each instrument.
func (ref *catalog) appendHaltOfEach(dst []Command) []Command {
	for number := 1; number <= ref.numInstruments(); number++ {
		dst = append(dst, Command{Kind: TradingAction, Code: StateHalted, Instrument: uint16(number)})
	}
	return dst
}

// mayHaveTodaysOrder reports whether a session has an open order that it entered or replaced today,
// a waiting request, or too many open orders to search in one command.
func (m *Market) mayHaveTodaysOrder(session uint16) bool {
	if m.waiting.ofSession[session] != 0 || m.sessions.All[session].OpenOrders > pieceSteps {
		return true
	}
	return slices.ContainsFunc(m.ordersOf(nil, session), func(slot uint32) bool {
		o := m.order(slot) // A new day clears the flag Amended.
		return o.Number&clientid.Amended != 0 || m.past.StayedOpen(session, &o.Name).ID != o.ID
	})
}
