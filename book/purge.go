package book

import (
	"maps"
	"slices"

	"exchange/book/internal/state"
)

// An auction waits for the sweeps that may end orders of its instrument (overdue.go). A firm that
// logs on and leaves all the time could always have one under way. But the instrument is frozen
// while it waits, so a session has no order left in it once a cancel on disconnect has ended that
// began after the freeze. The auction does not wait for that session's later ones.

// sweptSessions has the first order id that a session's last finished cancel on disconnect did not
// mean. It is kept only while an auction is under way.
type sweptSessions map[uint32]uint64

// sweptKey tells apart a session's sweeps that spare good-till orders from those that do not.
func sweptKey(s *sweep) uint32 { return uint32(s.of)<<8 | uint32(s.only) }

// noteSwept is called for each sweep that has finished.
func (ve *venue) noteSwept(rules rulesVersion, s *sweep) {
	if s.why != SessionDisconnected || len(ve.working) == 0 || !rules.bounded() {
		return
	}
	if ve.swept == nil {
		ve.swept = sweptSessions{}
	}
	ve.swept[sweptKey(s)] = max(ve.swept[sweptKey(s)], s.last+1)
}

// awaited in the flags of a client's mass cancel: it came before an instrument froze, so the
// auction waits for it. It does not wait for later ones, which a firm could send without end.
const awaited uint8 = 1 << 0

// freeze notes when an instrument's auction has begun to wait for the void orders to end.
func (m *Market) freeze(v *tradingDay) {
	if v.frozenFrom != 0 {
		return
	}
	v.frozenFrom = m.counters.order + 1
	for i := range m.sweeps.asked {
		if s := &m.sweeps.asked[i]; s.why == UserRequest && m.rules.takesTurns() {
			s.flags |= awaited
		}
	}
}

// waitsFor reports whether the auction of a frozen instrument has to wait for a sweep.
func (ve *venue) waitsFor(number uint16, s *sweep) bool {
	return (s.why != UserRequest || s.flags&awaited != 0) && (s.instrument == 0 || s.instrument == number) &&
		(s.why != SessionDisconnected || ve.swept[sweptKey(s)] < ve.of[number].frozenFrom)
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
			if c.Values(key, &from); c.Reading {
				ve.swept[*key] = from
			}
		}
	}}
}
