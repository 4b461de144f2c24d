package book

import "cmp"

// Some fields of Event have a different meaning in each kind of event, and a view is a method that
// gives such a field its proper name. This file has the views for an instrument's listing, trading
// state and auctions.

// listed is the content of an InstrumentListed event. The field name is empty if the instrument's
// name equals its symbol.
type listed struct {
	instrument, locate uint16
	symbol, name       ClientID
	tick, lot          int64
	decimals           Decimals
}

func (e *Event) setListed(l *listed) {
	e.Instrument, e.ClientID, e.OrigID = l.instrument, l.symbol, l.name
	e.Price, e.Qty, e.Seconds = l.tick, l.lot, uint16(l.decimals)
	if l.locate != l.instrument {
		e.Epoch = uint32(l.locate)
	}
}

// Decimals returns the instrument's decimals from an InstrumentListed event.
func (e *Event) Decimals() Decimals { return Decimals(e.Seconds) }

// Locate returns the instrument's ITCH stock locate from an InstrumentListed event.
func (e *Event) Locate() uint16 { return cmp.Or(uint16(e.Epoch), e.Instrument) }

// haltedWhileClosed is a value of the field RefTag in a TradingStateChanged event. It means that
// the instrument is both closed and halted.
const haltedWhileClosed = 1

// setTradingState stores the instrument's phase in a TradingStateChanged event, and whether the
// instrument is halted.
func (e *Event) setTradingState(phase TradingPhase, halted bool) {
	e.Seconds = uint16(phase)
	switch {
	case halted && phase == PhaseClosed:
		e.Code, e.RefTag = StateHalted, haltedWhileClosed
	case halted, phase == PhaseClosed:
		e.Code = StateHalted
	case phase == PhaseVolatilityCall:
		e.Code = StateVolatilityCall
	case phase.IsCall():
		e.Code = StateCall
	default:
		e.Code = StateTrading
	}
}

// TradingPhase returns the instrument's phase from a TradingStateChanged event.
func (e *Event) TradingPhase() TradingPhase { return TradingPhase(e.Seconds) }

// Halted reports whether the instrument of a TradingStateChanged event is halted. The Code alone is
// not enough, because it is also StateHalted for an instrument that is only closed.
func (e *Event) Halted() bool {
	return e.Code == StateHalted && (e.TradingPhase() != PhaseClosed || e.RefTag == haltedWhileClosed)
}

func (e *Event) setIndication(i Indication) { e.Price, e.Qty, e.Leaves = i.Price, i.Volume, i.Surplus }

// Indication returns the price, volume and imbalance from an Indicated or Uncrossed event.
func (e *Event) Indication() Indication { return Indication{e.Price, e.Qty, e.Leaves} }

// CallTiming is the content of a CallTimed event. Reference is the reference price, and Low and
// High are the edges of the price band, all in ticks. EndsAt is the earliest end of the call phase
// in ns since the Unix epoch, or 0 if only an operator can end it.
type CallTiming struct{ Reference, Low, High, Extensions, EndsAt int64 }

func (e *Event) setCallTiming(t CallTiming) {
	e.Price, e.LastPrice, e.StopPrice, e.Qty, e.Notional = t.Reference, t.Low, t.High, t.Extensions, t.EndsAt
}

// CallTiming returns the content of a CallTimed event.
func (e *Event) CallTiming() CallTiming {
	return CallTiming{e.Price, e.LastPrice, e.StopPrice, e.Qty, e.Notional}
}
