package ouch

import (
	"cmp"

	"exchange/book"
)

const (
	second      = int64(1_000_000_000)
	nanosPerDay = 24 * 60 * 60 * uint64(second)
)

// FromEvent makes the report that an event with a number is in an account's stream: each is exactly
// one. It is a pure function of the event and what is traded, so every replica makes the same
// bytes.
func (r *Report) FromEvent(e *book.Event, table InstrumentTable) {
	if e.Kind == book.CarriedOver {
		original := e.Original()
		e = &original
	}
	r.Tags.Clear()
	r.Time = uint64(e.Time) % nanosPerDay
	instrument, known := table.InstrumentByNumber(e.Instrument)
	if !known {
		instrument = Instrument{Tick: 1, Lot: 1, Symbol: MakeSymbol("")}
	}
	shares := func(lots int64) uint32 { return uint32(lots * instrument.Lot) }
	id := &e.ClientID
	switch e.Kind {
	case book.SystemEventOccurred:
		r.Type, r.Event = SystemEvent, e.Code
	case book.SessionMessageSent:
		r.sessionMessage(e, instrument.Symbol)
	case book.Accepted, book.Replaced:
		r.order(e, &instrument)
		if e.Kind == book.Replaced {
			r.terms(e, &instrument, table)
		}
	case book.Rejected:
		r.Type = Rejected
		r.carried(&e.ClientID)
		r.Tags.Clear()
		if r.ClOrdID == (ClOrdID{}) {
			r.ClOrdID = MakeClOrdID("") // of a mass cancel, which has none
		}
		r.RejectReason = rejectReason(e)
	case book.Filled:
		r.Type, r.UserRefNum = Executed, e.ClientID.Number()
		r.Quantity, r.Price, r.Match = shares(e.LastQty), uint64(e.LastPrice*instrument.Tick), e.Match
		r.Liquidity = cmp.Or(e.Code, liquidity(e)) // the book's codes are OUCH's letters
	case book.TradeCancelled:
		r.Type, r.UserRefNum, r.Match, r.Reason = BrokenTrade, e.ClientID.Number(), e.Match, BrokenErroneous
		r.ClOrdID = clOrdIDOf(&e.ClientID)
	case book.CancelRejected: // of a Cancel or Modify, which has no number of its own
		id = &e.OrigID
		r.Type, r.UserRefNum = CancelReject, id.Number()
	case book.Cancelled:
		if was := e.OrigID.Number(); was != 0 && was != e.ClientID.Number() { // a Replace has left nothing open
			r.order(e, &instrument)
			r.State, r.Price = StateDead, uint64(e.LastPrice*instrument.Tick)
			break
		}
		r.Type, r.UserRefNum = Canceled, e.ClientID.Number()
		r.Quantity, r.Reason = shares(e.Qty-e.Cum), byte(cancelReason(e.Reason))
		r.prevented(e, &instrument)
	case book.Reduced:
		r.Type, r.UserRefNum = Canceled, e.ClientID.Number()
		r.Quantity, r.Reason = shares(e.LastQty), byte(cancelReason(e.Reason))
		r.prevented(e, &instrument)
		if e.Code != 0 {
			r.Type, r.Side, r.Quantity = Modified, e.Code, shares(e.Leaves)
		}
	case book.Refreshed:
		r.Type, r.UserRefNum, r.Reason = Restated, e.ClientID.Number(), 'R'
		shown := e.Shown
		if shown == 0 {
			shown = e.Leaves
		}
		r.Tags.Set(TagSecondaryOrderRef, e.Ref)
		r.Tags.Set(TagDisplayQuantity, uint64(shares(shown)))
	default:
		r.Type, r.UserRefNum = CancelReject, e.ClientID.Number()
	}
	if channel := id.Channel(); channel != 0 {
		r.Tags.Set(TagUserRefIdx, uint64(channel))
	}
}

// liquidity is what an order did, or would have done, in a trade.
func liquidity(e *book.Event) byte {
	switch {
	case !e.Resting:
		return RemovedLiquidity
	case e.Conditions&book.Hidden != 0:
		return AddedHiddenLiquidity
	}
	return AddedLiquidity
}

// prevented makes of a Canceled an AIQCanceled, if it is known what would have traded.
func (r *Report) prevented(e *book.Event, instrument *Instrument) {
	if e.Reason != book.SelfTradePrevented || e.LastPrice == 0 {
		return
	}
	r.Type, r.Liquidity, r.Strategy = AIQCanceled, liquidity(e), cmp.Or(e.Code, StrategyDecrement)
	r.Prevented, r.Price = uint32(e.LastQty*instrument.Lot), uint64(e.LastPrice*instrument.Tick)
}

// sessionMessage is the answer to a request about the account.
func (r *Report) sessionMessage(e *book.Event, symbol Symbol) {
	r.UserRefNum = e.ClientID.Number()
	r.Firm = firmOf(&e.ClientID)
	switch e.Code {
	case book.OUCHMassCancel:
		r.Type, r.Symbol = MassCancelAnswer, symbol
		r.criteria(&e.ClientID)
	case book.OUCHDisableEntry:
		r.Type = DisableAnswer
	case book.OUCHEnableEntry:
		r.Type = EnableAnswer
	default:
		r.Type, r.UserRefNum = QueryAnswer, uint32(e.NextInbound())
	}
}

// order is an Accepted or a Replaced.
func (r *Report) order(e *book.Event, instrument *Instrument) {
	r.carried(&e.ClientID)
	r.Type, r.Sweep, r.Cross, r.State = Accepted, 'N', cross(e.TIF), StateLive
	r.Symbol, r.OrderRef = instrument.Symbol, e.Ref
	r.Quantity, r.Price = uint32(e.Qty*instrument.Lot), uint64(e.Price*instrument.Tick)
	if e.Type == book.MarketOrder {
		r.Price = MarketPrice
	}
	if e.Conditions&book.PostOnly != 0 {
		r.Tags.Set(TagPostOnly, 'P')
	}
	if e.Kind == book.Accepted {
		r.entered(&e.ClientID, &e.OrigID)
	} else {
		r.Type, r.OrigUserRefNum, r.Quantity = Replaced, e.OrigID.Number(), uint32(e.Leaves*instrument.Lot)
	}
}
