package itch

import "exchange/book"

// These values of a Trading Action's Reason field name a trading phase. Only LUDP is defined by
// NASDAQ. The Reason is blank for continuous trading, and for a halt of an open instrument. The
// removal of an instrument has ReasonRemoved instead.
const (
	ReasonClosed          = "CLSD" // this reason and the next one come with the state H
	ReasonClosedAndHalted = "CLSH"
	ReasonOpeningCall     = "OCAL" // this reason and the next two come with the state Q
	ReasonClosingCall     = "CCAL"
	ReasonIntradayCall    = "ICAL"
	ReasonVolatilityCall  = "LUDP" // this reason comes with the state P

	noReason = "    "
)

var phaseReasons = [...]string{
	book.PhaseContinuous: noReason, book.PhaseClosed: ReasonClosed, book.PhaseOpeningCall: ReasonOpeningCall,
	book.PhaseClosingCall: ReasonClosingCall, book.PhaseIntradayCall: ReasonIntradayCall,
	book.PhaseVolatilityCall: ReasonVolatilityCall,
}

// actionReason returns the Reason field of the Trading Action message for a TradingStateChanged
// event.
func actionReason(e *book.Event) string {
	switch {
	case e.Reason == book.InstrumentRemoved:
		return ReasonRemoved
	case e.Halted() && e.TradingPhase() == book.PhaseClosed:
		return ReasonClosedAndHalted
	case e.Halted():
		return noReason
	}
	return phaseReasons[e.TradingPhase()]
}

// Phase returns the phase that a Trading Action announces, and whether the instrument is halted.
// For a halted instrument, the feed says only whether it is closed. So the phase is then
// PhaseClosed or PhaseContinuous, even if the halt interrupted a call phase.
func (m *Message) Phase() (phase book.TradingPhase, halted bool) {
	for phase, reason := range phaseReasons {
		if reason != noReason && reason == string(m.Reason[:]) {
			return book.TradingPhase(phase), false
		}
	}
	switch {
	case string(m.Reason[:]) == ReasonClosedAndHalted:
		return book.PhaseClosed, true
	case m.Code == 'Q':
		return book.PhaseIntradayCall, false
	case m.Code == 'P':
		return book.PhaseVolatilityCall, false
	}
	return book.PhaseContinuous, m.Code == 'H'
}
