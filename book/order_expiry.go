package book

import "math"

// How many orders whose time has come end with a Tick, and with any other command: many at one time
// end in pieces.
const (
	expireByTick = pieceSteps / endSteps
	expireByAny  = 4
)

// expire ends the orders whose time has come.
func (m *Market) expire() {
	left := expireByAny
	switch {
	case !m.rules.endsOrdersInPieces():
		left = math.MaxInt
	case m.cmd.Kind == Tick:
		left = expireByTick
	}
	for ; left > 0 && m.orders.overdue(m.counters.time); left-- {
		slot, _ := m.orders.NextDue()
		if m.venue.allocated(&m.orders, slot) {
			return
		}
		m.end(slot, Expired, nil)
	}
}

// NextDue returns when the clock next decides something: the end of the first order that expires,
// ns since the Unix epoch; math.MaxInt64 if nothing is due ever. The leader proposes a Tick then,
// so that the order ends in a market where nobody else sends a command.
func (m *Market) NextDue() int64 {
	_, at := m.orders.NextDue()
	return at
}
