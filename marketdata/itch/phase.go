package itch

import "exchange/book"

// The Reasons of a Trading Action that name a phase. NASDAQ has only the last one. Continuous
// trading and a halt of an open instrument have no reason.
const (
	ReasonClosed          = "CLSD" // with the state H, as the next one
	ReasonClosedAndHalted = "CLSH"
	ReasonOpeningCall     = "OCAL" // with the state Q, as the next two
	ReasonClosingCall     = "CCAL"
	ReasonIntradayCall    = "ICAL"
	ReasonVolatilityCall  = "LUDP" // with the state P

	noReason = "    "
)

var phaseReasons = [...]string{
	book.PhaseContinuous: noReason, book.PhaseClosed: ReasonClosed, book.PhaseOpeningCall: ReasonOpeningCall,
	book.PhaseClosingCall: ReasonClosingCall, book.PhaseIntradayCall: ReasonIntradayCall,
	book.PhaseVolatilityCall: ReasonVolatilityCall,
}

// actionReason is the Reason of the Trading Action that a TradingStateChanged is on the feed.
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

// Phase gives the phase that a Trading Action names. Under a halt it is PhaseClosed or else
// PhaseContinuous: the feed does not tell a call.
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
