package book

import (
	"fmt"
	"testing"
)

func TestOUCHRequestsThatLowerRiskFindTheirOrders(t *testing.T) {
	rejected := bids(1) + fmt.Sprintf("; O replace 2 1 5@9 reason=%d", NotAuthorized)
	trimmed := bids(1) + "; O cancel 1 4; O replace 2 1 5@9"
	offers := "O enter 1 sell 1@20 side=S; O enter 2 sell 1@20 side=T; O enter 3 buy 1@9 side=B"
	playCrossings(t, []crossingCase{
		{"a rejected number", rejected, "O cancel 2 3; O cancel 2 0", "", "R:1 C:1"},
		{"a Replace of a rejected number", rejected, "O replace 3 2 5@8; O cancel 3 0", "", "U:3 C:3"},
		{"another order has the slot", rejected + "; O cancel 1 0;" + bids(3), "O cancel 2 0", "", ""},
		{"a second reduction", trimmed, "O cancel 1 2", "", "R:2"},
		{"a resent reduction", trimmed + "; O resume 2", "O cancel 1 4", "", ""},
		{"all offers", offers, "O control 4 code=C like=S", "C:1", "C:1 C:2"},
		{"short sales", offers, "O control 4 code=C like=T", "C:2", "C:2"},
	})
}

func TestQuotingDoesNotUseUpFormerNumbers(t *testing.T) {
	const last = formerInRing + 1000
	s := newCrossing(t, NewestVersion)
	s.answers(bids(1) + "; O replace 2 1 5@9;" + bids(3))
	for number := 4; number <= last; number++ {
		s.step(fmt.Sprintf("O replace %d %d 5@9", number, number-1))
	}
	got := s.answers(fmt.Sprintf("O cancel 1 0; O cancel 3 4; O cancel %d 3; O cancel %d 0", last-formerInRing, last-1))
	if want := fmt.Sprintf("C:2 R:%[1]d R:%[1]d C:%[1]d", last); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if f := &s.m.former; len(f.slots)+len(f.bySlot) != 0 || s.m.ids.Numbers() != 2 {
		t.Errorf("%d first numbers are left, and the table of ids has %d", len(f.slots), s.m.ids.Numbers())
	}
}
