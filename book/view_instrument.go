package book

import "cmp"

// Decimals and Locate are those of the instrument of an InstrumentListed.
func (e *Event) Decimals() Decimals { return Decimals(e.Seconds) }

func (e *Event) Locate() uint16 { return cmp.Or(uint16(e.Epoch), e.Instrument) }

// TradingPhase is that of the instrument of a TradingStateChanged, and Halted tells whether a halt
// lies over it. The Code is 'H' both for a halt and for PhaseClosed.
func (e *Event) TradingPhase() TradingPhase { return TradingPhase(e.Seconds) }

func (e *Event) Halted() bool {
	return e.Code == 'H' && (e.TradingPhase() != PhaseClosed || e.RefTag == haltedWhileClosed)
}

const haltedWhileClosed = 1

// Indication is that of an Indicated or an Uncrossed.
func (e *Event) Indication() Indication { return Indication{e.Price, e.Qty, e.Leaves} }

// CallTiming is what a CallTimed says. Prices are in ticks. EndsAt is the call's earliest end, ns
// since the Unix epoch; 0: only an operator ends it.
type CallTiming struct{ Reference, Low, High, Extensions, EndsAt int64 }

// CallTiming is that of a CallTimed.
func (e *Event) CallTiming() CallTiming {
	return CallTiming{e.Price, e.LastPrice, e.StopPrice, e.Qty, e.Notional}
}
