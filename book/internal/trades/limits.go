package trades

import "exchange/book/internal/state"

// Limits has the limit prices that a trade's two orders had at that trade, in ticks and indexed by
// side. The zero value means that they are unknown, as for a trade from before cluster version 21.
type Limits [2]int32

// NoLimit stands in Limits for an order without a limit price.
const NoLimit = -1

// Known reports whether the limits were recorded.
func (l Limits) Known() bool { return l != Limits{} }

// LimitsSection returns the snapshot's section with the Limits of the trades in memory. It must
// come after the trades' Section, and is written only if used is true.
func (s *Store) LimitsSection(used bool) state.Section {
	return state.Section{Name: "limits of trades", Empty: !used || s.Len() == 0, Large: true,
		Code: s.codeLimits}
}

func (s *Store) codeLimits(c *state.Codec) {
	var previous [2]uint64
	for i := range state.Each[uint32](c, s.Len(), s.Len(), "limits of trades") {
		if s.chunks[(s.count-uint64(s.Len()-i+1))%Kept/chunkLen] == nil {
			c.Fail("limits without their trades")
			return
		}
		t := s.At(i - 1)
		words := t.Limits.words()
		state.Difference(c, previous[:], words[:])
		if c.Reading {
			t.Limits = Limits{int32(words[0]), int32(words[1])}
		}
	}
}

func (l Limits) words() [2]uint64 { return [2]uint64{uint64(l[0]), uint64(l[1])} }
