package book

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// Plain orders of OUCH, and such that differ from them in one bit, among all other requests: the
// fast path and the general one give the same events and the same market.
func TestPlainNumberedOrdersEitherWay(t *testing.T) {
	rested := 0
	for seed := range uint64(60) {
		r, fast, general := rand.New(rand.NewPCG(seed, 5)), openNumbered(), openNumbered()
		var events []Event
		for range 500 {
			c := randomRequest(r, fast, map[channelOf]uint64{})
			if s := fast.Session(c.Session); r.IntN(4) > 0 {
				c = Command{Kind: Enter, Protocol: OUCH, Session: c.Session, Epoch: s.Epoch, InSeq: s.NextIn, Instrument: 1,
					ClientID: NumberID(uint32(s.NextIn)), OrigID: name("carried"), Side: Side(r.IntN(2)), Qty: 1 + r.Int64N(9), Price: 95 + r.Int64N(10)}
				c.ClientID[SideLetter] = 'B'
				b, near := c.AppendTo(nil), Command{}
				b[r.IntN(len(b))] ^= 1 << r.IntN(8)
				if _, err := DecodeCommand(b, &near); err == nil && near.Kind == Enter && r.IntN(2) == 0 {
					c = near
				}
			}
			events = fast.Apply(&c, soil(slices.Grow(events[:0], 8)))
			if want := general.applyLong(&c); !slices.Equal(events, want) {
				t.Fatalf("seed %d, %+v: %+v, by the general path %+v", seed, c, events, want)
			}
			if len(events) == 1 && events[0].Rests() {
				rested++
			}
		}
		if err := fast.check(); err != nil || fast.Hash() != general.Hash() {
			t.Fatalf("seed %d: the markets differ, or one is broken: %v", seed, err)
		}
	}
	if rested < 2000 {
		t.Errorf("only %d orders came to rest", rested)
	}
}
