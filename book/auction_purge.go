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
//   - The instrument accepts no new orders while the auction waits. So once a session has had one
//     cancel on disconnect during the wait, a second one finds nothing more to cancel there. The
//     auction does not wait for it.
//   - A client's mass cancel may select only some of its orders, so the next one may find more.
//     From cluster version 15 on, the auction therefore waits for each mass cancel. After
//     sweepsPerSession mass cancels, a participant with orders in the instrument gets further ones
//     rejected. From version 16 on, that applies only to long searches (refusesMassCancel).

// sweptSessions records the finished sweeps for the two rules that keep a firm from delaying an
// auction. It is filled only while an auction is in progress, and has two kinds of key:
//
//   - A sweptKey stands for a session's last cancel on disconnect. The value is the next order id
//     when that cancel began, which shows whether it began before or during the auction's wait.
//   - A cancelsKey stands for a participant. The value counts its mass cancels.
type sweptSessions map[uint32]uint64

// sweptKey returns the key in sweptSessions for the cancel on disconnect s. A cancel that spares
// good-till orders has a different key than a cancel of all the session's orders.
func sweptKey(s *sweep) uint32 { return uint32(s.of)<<8 | uint32(s.only) }

// cancelsKey returns the key in sweptSessions for a participant's count of finished mass cancels.
func cancelsKey(participant uint16) uint32 { return 1<<24 | uint32(participant) }

// noteSwept records a finished sweep (a cancel of many orders), so that repeated sweeps cannot
// delay an auction for ever. It does nothing unless an auction is in progress. From cluster version
// 14 on, it records cancels on disconnect in venue.swept. From version 15 on, it also counts
// clients' mass cancels there.
func (m *Market) noteSwept(s *sweep) {
	ve, isClients := &m.venue, s.why == UserRequest && m.version.voidsOnMassCancel()
	if s.why != SessionDisconnected && !isClients || len(ve.working) == 0 || !m.version.notesFinishedSweeps() {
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
	if m.version.skipsEmptySweeps() && !m.mayFind(s, number) || !m.version.voidsOnMassCancel() && s.why == UserRequest {
		return false
	}
	ve := &m.venue
	return (s.instrument == 0 || s.instrument == number) &&
		(s.why != SessionDisconnected || ve.swept[sweptKey(s)] < ve.of[number].frozenFrom)
}

// delaysAuction reports whether a participant's next mass cancel must be rejected, because it would
// delay an auction further. That is so if the participant has finished sweepsPerSession mass
// cancels during the current auctions, and still has orders in an instrument whose auction waits
// for cancels.
func (m *Market) delaysAuction(participant uint16) bool {
	ve := &m.venue
	return ve.swept[cancelsKey(participant)] >= sweepsPerSession &&
		slices.ContainsFunc(ve.working, func(n uint16) bool {
			return ve.of[n].step == purging && ve.of[n].positions.Get(participant).Orders != 0
		})
}

// endPurge forgets what an auction recorded while it waited for pending cancels and expiries (the
// step purging). It is called after an instrument has finished its auction steps and made any
// deferred change of phase. That change may have begun a new wait, whose data stays.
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
