package clientid

import (
	"fmt"
	"strings"
	"testing"

	"exchange/book/internal/table"
)

func idOf(s string) (id ID) {
	copy(id[:], s)
	return id
}

func TestIDsAreFoundWhileChainsAreSplit(t *testing.T) {
	s := NewStore(20_000, new(Store))
	s.present.chains.Reset(0)
	for _, want := range []State{NeverSeen, WasOrder} {
		for n := range 15 * 700 {
			id := idOf(fmt.Sprintf("%s%03d", strings.Repeat("x", n/700), 3*(n%700)))
			p := s.Look(1, &id)
			if p.State != want {
				t.Fatalf("%s: state %d, want %d", Bytes(&id), p.State, want)
			} else if want == NeverSeen {
				s.AddOrder(p)
			}
		}
	}
	if s.present.chains.Count <= table.FewestChains {
		t.Error("no chain was split")
	}
}

// A snapshot of format 1 stores only a hash of each id. The store must still recognize such an id
// as used.
func TestIDsOfTheFirstFormatAreSeen(t *testing.T) {
	s, before, other := NewStore(10, new(Store)), idOf("before"), idOf("other")
	const lo, hi = 0xf0020a0bbf375dc4, 0xca4d3ef2
	s.present.older = []olderID{{lo, hi, WasOrder}}
	if s.Look(1, &before).State != WasOrder || !s.WasOrderLongAgo(1, &before) || s.MaySeal() {
		t.Error("the id is not known, or its table may be sealed")
	}
	if s.Look(2, &before).State != NeverSeen || s.Look(1, &other).State != NeverSeen {
		t.Error("another id is known")
	}
}
