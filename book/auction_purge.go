package book

import (
	"maps"
	"slices"

	"exchange/book/internal/state"
)

// An auction waits for the sweeps that may end orders of its instrument (order_overdue.go). A firm that
// logs on and leaves all the time could always have one under way. But the instrument is frozen
// while it waits, so a session has no order left in it once a cancel on disconnect has ended that
// began after the freeze. The auction does not wait for that session's later ones. A client's mass
// cancel may leave orders, so the auction waits for each, and refuses them past a share.

// sweptSessions has the first order id that a session's last finished cancel on disconnect did not
// mean, and each participant's count of mass cancels. It is kept only while an auction is under
// way.
type sweptSessions map[uint32]uint64

// sweptKey tells apart a session's sweeps that spare good-till orders from those that do not.
func sweptKey(s *sweep) uint32 { return uint32(s.of)<<8 | uint32(s.only) }

// cancelsKey is that under which a participant's finished mass cancels are counted.
func cancelsKey(participant uint16) uint32 { return 1<<24 | uint32(participant) }

// noteSwept is called for each sweep that has finished.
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

// waitsFor reports whether the auction of a frozen instrument has to wait for a sweep.
func (m *Market) waitsFor(number uint16, s *sweep) bool {
	if m.rules.skipsEmptySweeps() && !m.mayFind(s, number) || !m.rules.voidsOnMassCancel() && s.why == UserRequest {
		return false
	}
	ve := &m.venue
	return (s.instrument == 0 || s.instrument == number) &&
		(s.why != SessionDisconnected || ve.swept[sweptKey(s)] < ve.of[number].frozenFrom)
}

// delaysAuction reports whether a participant has had its share of mass cancels while auctions are
// under way, and a further one would keep an auction waiting.
func (m *Market) delaysAuction(participant uint16) bool {
	ve := &m.venue
	return ve.swept[cancelsKey(participant)] >= sweepsPerSession && slices.ContainsFunc(ve.working, func(n uint16) bool {
		return ve.of[n].step == purging && ve.of[n].positions.Get(participant).Orders != 0
	})
}

// endPurge is called when an instrument's step has ended, and its deferred change has been made.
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
			if int(number) < len(ve.of) { // otherwise codeVenue has failed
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
