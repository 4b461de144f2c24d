package book

import "cmp"

// The views of the events about an instrument: its listing, its trading state and its auctions.

// listed is the content of an InstrumentListed. name is empty if it is the symbol.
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

// Decimals returns the decimals of the instrument of an InstrumentListed.
func (e *Event) Decimals() Decimals { return Decimals(e.Seconds) }

// Locate returns the stock locate of the instrument of an InstrumentListed.
func (e *Event) Locate() uint16 { return cmp.Or(uint16(e.Epoch), e.Instrument) }

const haltedWhileClosed = 1

// setTradingState packs the phase of a TradingStateChanged, and whether a halt lies over it.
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

// TradingPhase returns the phase of the instrument of a TradingStateChanged.
func (e *Event) TradingPhase() TradingPhase { return TradingPhase(e.Seconds) }

// Halted reports whether a halt lies over that phase. The Code is StateHalted both for a halt and
// for PhaseClosed.
func (e *Event) Halted() bool {
	return e.Code == StateHalted && (e.TradingPhase() != PhaseClosed || e.RefTag == haltedWhileClosed)
}

func (e *Event) setIndication(i Indication) { e.Price, e.Qty, e.Leaves = i.Price, i.Volume, i.Surplus }

// Indication unpacks an Indicated or an Uncrossed.
func (e *Event) Indication() Indication { return Indication{e.Price, e.Qty, e.Leaves} }

// CallTiming is the content of a CallTimed. Prices are in ticks. EndsAt is the call's earliest end,
// ns since the Unix epoch; 0: only an operator ends it.
type CallTiming struct{ Reference, Low, High, Extensions, EndsAt int64 }

func (e *Event) setCallTiming(t CallTiming) {
	e.Price, e.LastPrice, e.StopPrice, e.Qty, e.Notional = t.Reference, t.Low, t.High, t.Extensions, t.EndsAt
}

// CallTiming unpacks a CallTimed.
func (e *Event) CallTiming() CallTiming {
	return CallTiming{e.Price, e.LastPrice, e.StopPrice, e.Qty, e.Notional}
}
