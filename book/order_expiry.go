package book

import "math"

// These constants limit how many expired orders one command ends: a Tick, or any other command. If
// more orders expire at the same time, later commands end the rest.
const (
	expireByTick = pieceSteps / endSteps
	expireByAny  = 4
)

// expire ends the orders whose expiry time has passed, earliest first, up to the command's limit.
// It stops at an order that may still get a fill in an auction in progress.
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

// NextDue returns the earliest expiry time of any open order, in ns since the Unix epoch. It
// returns math.MaxInt64 if no order expires. The leader proposes a Tick at that time, so that the
// order expires even if no other command arrives.
func (m *Market) NextDue() int64 {
	_, at := m.orders.NextDue()
	return at
}
