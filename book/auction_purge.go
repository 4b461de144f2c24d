package book

import (
	"maps"
	"slices"

	"exchange/book/internal/state"
)

// A sweep cancels many orders in batches, for example after a mass cancel or a disconnect. An
// auction waits for the sweeps that may cancel orders in its instrument (order_overdue.go). Two
// rules keep a firm from delaying the auction for ever by starting one sweep after another:
//
//   - The instrument is frozen while the auction waits, so it accepts no new orders. So a cancel on
//     disconnect that begins during the wait leaves no order that a later one could cancel. The
//     auction therefore ignores that session's later cancels on disconnect.
//   - A client's mass cancel may leave orders open, so from cluster version 15 on, the auction
//     waits for each mass cancel. After sweepsPerSession mass cancels of one participant, its
//     further mass cancels are rejected.

// sweptSessions records the cancels on disconnect and the mass cancels that have finished while an
// auction is in progress. It has two kinds of key. For a sweptKey, the value is the next order id
// at the time when the session's last cancel on disconnect began. For a cancelsKey, the value is a
// participant's count of mass cancels.
type sweptSessions map[uint32]uint64

// sweptKey returns the key in sweptSessions for the cancel on disconnect s. A cancel that spares
// good-till orders has a different key than a cancel of all the session's orders.
func sweptKey(s *sweep) uint32 { return uint32(s.of)<<8 | uint32(s.only) }

// cancelsKey returns the key in sweptSessions for a participant's count of finished mass cancels.
func cancelsKey(participant uint16) uint32 { return 1<<24 | uint32(participant) }

// noteSwept is called for each finished sweep, such as a mass cancel. It does nothing unless an
// auction is in progress. From cluster version 14 on, it records cancels on disconnect in
// venue.swept. From version 15 on, it also counts clients' mass cancels there.
func (m *Market) noteSwept(s *sweep) {
	ve, isClients := &m.venue, s.why == UserRequest && m.rules.voidsOnMassCancel()
	if s.why != SessionDisconnected && !isClients || len(ve.working) == 0 || !m.rules.notesFinishedSweeps() {
		return
	}
	if ve.swept == nil {
		ve.swept = sweptSessions{}
	}
	if isClients {
		ve.swept[cancelsKey(m.firmOf(s))]++
	} else {
		ve.swept[sweptKey(s)] = max(ve.swept[sweptKey(s)], s.last+1)
	}
}

// waitsFor reports whether an instrument's auction has to wait until the sweep s, such as a mass
// cancel, has ended its orders.
func (m *Market) waitsFor(number uint16, s *sweep) bool {
	if m.rules.skipsEmptySweeps() && !m.mayFind(s, number) || !m.rules.voidsOnMassCancel() && s.why == UserRequest {
		return false
	}
	ve := &m.venue
	return (s.instrument == 0 || s.instrument == number) &&
		(s.why != SessionDisconnected || ve.swept[sweptKey(s)] < ve.of[number].frozenFrom)
}

// delaysAuction reports whether a participant's next mass cancel must be rejected. That is so if
// the participant has used up its mass cancels during the current auctions, and has orders in an
// instrument whose auction is waiting for cancels.
func (m *Market) delaysAuction(participant uint16) bool {
	ve := &m.venue
	return ve.swept[cancelsKey(participant)] >= sweepsPerSession &&
		slices.ContainsFunc(ve.working, func(n uint16) bool {
			return ve.of[n].step == purging && ve.of[n].positions.Get(participant).Orders != 0
		})
}

// endPurge clears the data that an auction needed while it waited for cancels. It is called after
// an instrument has finished its auction steps and made its deferred change of phase.
func (ve *venue) endPurge(v *tradingDay) {
	if v.step != purging {
		v.frozenFrom = 0
	}
	if len(ve.working) == 0 {
		ve.swept = nil
	}
}

func (ve *venue) purgesSection() state.Section {
	waits := slices.ContainsFunc(ve.working, func(number uint16) bool { return ve.of[number].frozenFrom != 0 })
	return state.Section{Name: "purges", Empty: !waits && len(ve.swept) == 0, Code: func(c *state.Codec) {
		for _, number := range ve.working {
			if int(number) < len(ve.of) { // otherwise codeVenue has already reported the error
				c.Values(&ve.of[number].frozenFrom)
			}
		}
		keys := slices.Sorted(maps.Keys(ve.swept))
		if c.Reading {
			ve.swept = sweptSessions{}
		}
		for i := range state.Each[uint32](c, len(keys), 2<<16, "swept sessions") {
			key := state.Element(c, &keys, i-1)
			from := ve.swept[*key]
			c.Values(key, &from)
			if c.Reading {
				ve.swept[*key] = from
			}
		}
	}}
}
