package book

import (
	"cmp"

	"exchange/book/internal/levels"
	"exchange/internal/planted"
)

// An instrument is in one phase. A halt lies over the phase, and does not change it. A call ends
// in these steps:
//
//  1. SetPhase or CallTimer says that its end is due.
//  2. The queued orders join it, and the void ones end (order_overdue.go).
//  3. Unless an operator asked, the call may be extended (match_price_band.go).
//  4. The price and the fills are fixed, and go out in pieces (auction_uncross.go).
//  5. The next phase begins.

// TradingPhase is the phase of an instrument. It is PhaseContinuous until a SetPhase.
type TradingPhase uint8

const (
	PhaseContinuous TradingPhase = iota
	PhaseClosed
	PhaseOpeningCall
	PhaseClosingCall
	// PhaseIntradayCall is an operator's call, or the one that ends a halt.
	PhaseIntradayCall
	// PhaseVolatilityCall begins when a trade would be outside a corridor. SetPhase cannot set it.
	PhaseVolatilityCall
	tradingPhases
)

// IsCall reports whether orders are collected for an auction.
func (p TradingPhase) IsCall() bool { return p >= PhaseOpeningCall }

func (p TradingPhase) String() string {
	return [...]string{"continuous", "closed", "opening call", "closing call", "intraday call", "volatility call",
		"unknown phase"}[min(p, tradingPhases)]
}

// PhaseStatus is where an instrument is in its day.
type PhaseStatus struct {
	Phase TradingPhase
	// EndsAt is the earliest end of a call that has a timer, ns since the Unix epoch; 0: none.
	EndsAt     int64
	Extensions int
	// NeedsOperator: the price is beyond the wide corridor, so only an operator ends the call.
	NeedsOperator bool
	// Uncrossing: the price is fixed, and the instrument is frozen until the fills are out.
	Uncrossing bool
}

// PhaseStatus returns the phase of an instrument. Instrument reports whether it is halted.
func (m *Market) PhaseStatus(instrument uint16) PhaseStatus {
	v := m.venue.of[instrument]
	return PhaseStatus{v.phase, v.endsAt, v.extended.count(), v.extended&forOperator != 0, v.frozen()}
}

// live reports whether the market is open and an instrument is not halted.
func (m *Market) live(instrument uint16) bool {
	return m.phase == StartOfMarketHours && m.ref.Instruments[instrument].State == StateTrading
}

// phaseOfCommand returns the tradingDay that a SetPhase or CallTimer is about; nil: it changes
// nothing.
func (m *Market) phaseOfCommand() *tradingDay {
	if n := m.cmd.Instrument; m.rules.hasPhases() && m.ref.Has(n) && !m.ref.Instruments[n].Retired {
		return m.venue.of[n]
	}
	return nil
}

// setPhase follows a point of the calendar, or an operator.
func (m *Market) setPhase() {
	v, number, p := m.phaseOfCommand(), m.cmd.Instrument, m.cmd.phasePoint()
	to, point, byOperator := p.to, p.at, p.at == 0
	if v == nil || to >= PhaseVolatilityCall ||
		!byOperator && (v.hasPassed(point) || v.calendar == "" || v.step != noStep) {
		return
	}
	if !byOperator && p.missed && point < v.point && m.rules.operatorPassesPoint() {
		return // it was proposed before an operator's phase was applied
	}
	if byOperator && m.rules.operatorPassesPoint() && !planted.Bug("a point that is due undoes an operator's phase") {
		v.point, v.origin = cmp.Or(p.due, v.point), fromOperator
	}
	if m.defers(v, to, byOperator) {
		return
	}
	v.deferred = phaseChange{}
	if !byOperator {
		v.point, v.origin = point, fromCalendar
	}
	if to == PhaseClosed && !byOperator && p.missed && !v.isIn(to) {
		m.leaveWithoutAuction(number, to)
	} else {
		m.changePhase(number, to, byOperator)
	}
}

// phaseChange is a change of phase that an operator or the calendar has asked for.
type phaseChange struct {
	due, byOperator bool
	to              TradingPhase
}

// defers reports whether a change of phase has to wait for the end of the instrument's step, and
// keeps the change if so. Before IsolationBehaviour the step is finished at once.
func (m *Market) defers(v *tradingDay, to TradingPhase, byOperator bool) bool {
	if !m.rules.bounded() {
		m.finishStep(v)
	} else if v.step != noStep {
		v.deferred = phaseChange{true, byOperator, to}
	}
	return v.step != noStep
}

// changeDeferred makes the change of phase that has waited, if there is one.
func (m *Market) changeDeferred(number uint16) {
	v := m.venue.of[number]
	if change := v.deferred; change.due {
		v.deferred = phaseChange{}
		m.changePhase(number, change.to, change.byOperator)
	}
}

// isIn reports whether an instrument is in a phase, and nothing is due to end it.
func (v *tradingDay) isIn(phase TradingPhase) bool {
	return phase == v.phase && v.endsAt == 0 && v.extended == 0
}

// changePhase takes an instrument that has no step left to a phase.
func (m *Market) changePhase(number uint16, to TradingPhase, byOperator bool) {
	switch v := m.venue.of[number]; {
	case v.isIn(to):
	case to.IsCall():
		m.beginCall(number, to, 0)
	case to == PhaseContinuous && v.endsAt != 0 && v.next == to && !byOperator && v.frozenFrom == 0:
		// The timer ends it.
	case v.phase.IsCall(),
		to == PhaseClosed && m.rules.auctionsOnCloseOrders() && m.orders.firstHeld(number, levels.ForClose) != 0,
		to == PhaseClosed && m.waitsForClose(number):
		m.endCall(number, to, byOperator)
	case to == PhaseContinuous && (!m.live(number) || m.auctionPrice(number).Volume > 0):
		m.beginCall(number, PhaseOpeningCall, 0) // a close during a halt may have left the book crossed
		m.endCall(number, to, byOperator)
	default:
		m.leaveWithoutAuction(number, to)
	}
}

// callTimer ends a call whose time is over, or indicates its price.
func (m *Market) callTimer() {
	switch v, c := m.phaseOfCommand(), m.cmd; {
	case v != nil && c.Code == finishesClose:
		m.finishClose(c.Instrument)
	case v == nil || !v.phase.IsCall() || v.step != noStep || !m.live(c.Instrument):
	case c.Expire == 0:
		m.indicate(c.Instrument)
	case c.Expire == v.endsAt && m.counters.time >= v.endsAt:
		m.endCall(c.Instrument, v.next, false)
	}
}

// enterPhase changes the phase, and publishes it.
func (m *Market) enterPhase(number uint16, to TradingPhase) {
	v, l := m.venue.of[number], &m.ref.Instruments[number]
	if was := v.phase; to != was {
		v.phase = to
		if !l.Retired {
			m.tradingState(number, l.State)
		}
	}
}

// beginCall begins a call, or turns one call into another. Continuous trading follows at endsAt,
// unless that is 0.
func (m *Market) beginCall(number uint16, phase TradingPhase, endsAt int64) {
	v := m.venue.of[number]
	was := v.phase
	v.endsAt, v.next, v.extended, v.changed, v.indicatedAt = endsAt, PhaseContinuous, 0, 1, 0
	m.enterPhase(number, phase)
	if was.IsCall() && onlyFor(was) != onlyFor(phase) && v.auctionOnly > 0 && m.rules.endsOrdersOfOtherCall() {
		m.sweep(sweep{whose: ofTIF, code: byte(onlyFor(was)), instrument: number, why: NoAuction})
	}
	if v.postOnly > 0 {
		m.sweep(sweep{whose: ofPostOnly, instrument: number, why: CallBegan})
	}
	if phase == PhaseClosingCall {
		m.beginStep(number, joining)
	}
}

// endCall ends a call whose end is due, if it can.
func (m *Market) endCall(number uint16, next TradingPhase, byOperator bool) {
	v := m.venue.of[number]
	if v.phase == PhaseClosingCall && v.next != PhaseClosed && next != PhaseClosed && m.rules.endsOrdersOfOtherCall() {
		m.beginCall(number, PhaseIntradayCall, 0) // this is no close, so the on-close orders end
	}
	switch live := m.live(number); {
	case !live && next == PhaseClosed:
		m.leaveWithoutAuction(number, next)
		return
	case !live:
		v.next, v.endsAt = next, max(m.counters.time, 1)
		return
	case next == PhaseClosed && v.phase != PhaseClosingCall:
		m.beginCall(number, PhaseClosingCall, 0)
		if m.defers(v, next, byOperator) {
			return
		}
	}
	if !byOperator && m.holdCall(number, next) {
		return
	}
	if m.busy(number) { // the queued orders take part
		v.deferred = phaseChange{true, byOperator, next}
		return
	}
	if m.mayHaveVoid() {
		v.frozenFrom = cmp.Or(v.frozenFrom, m.counters.order+1)
		m.beginStep(number, purging)
		if m.defers(v, next, byOperator) {
			return
		}
	}
	v.next, v.frozenFrom = next, 0
	if result := m.auctionPrice(number); byOperator || !m.extend(number, result) {
		m.uncross(number, result)
	}
}

// leaveWithoutAuction goes to the next phase, and cancels the orders that needed the auction.
func (m *Market) leaveWithoutAuction(number uint16, next TradingPhase) {
	v := m.venue.of[number]
	v.next, v.endsAt, v.extended = next, 0, 0
	m.beginStep(number, releasing)
}

// resume ends a halt. An instrument with a calendar or with calls of its own reopens by a call.
func (m *Market) resume(number uint16) {
	v := m.venue.of[number]
	switch reopens := v.calendar != "" || v.hasCalls(); {
	case v.frozen():
	case v.endsAt != 0:
		v.endsAt = m.counters.time + v.callLength()
	case v.phase == PhaseContinuous && reopens:
		m.ref.Instruments[number].State = StateTrading
		m.beginCall(number, PhaseIntradayCall, m.counters.time+v.callLength())
		return
	}
	m.tradingState(number, StateTrading)
	if m.rules.retriesAfterHaltOrReplace() { // a queued all-or-none order may have come to rest
		m.retry(number, Buy)
		m.retry(number, Sell)
		m.followUp()
	}
}

// DefaultCallSeconds is the length of a call with a timer, if InstrumentLimits has none.
const DefaultCallSeconds = 120

func (l *InstrumentLimits) callLength() int64 {
	return cmp.Or(l.CallSeconds, DefaultCallSeconds) * second
}

func (l *InstrumentLimits) hasCalls() bool {
	return l.DynamicCorridor|l.StaticCorridor|l.WideCorridor|l.CallSeconds != 0
}
