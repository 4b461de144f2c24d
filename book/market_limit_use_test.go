package book

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// A firm is refused when the table is only half full, so its share needs its own figure.
func TestAShareIsUsedUpWhenItsFirmIsRefused(t *testing.T) {
	for i, request := range []string{"A enter o%d buy 1@5", "A enter o%d buy 1@5 ioc"} {
		s := fieldsStory(t, NewestVersion)
		for n := 0; s.withFields(fmt.Sprintf(request, n)).Kind != Rejected; n++ {
		}
		if u := s.m.LimitUses()[i]; u.Participant != "FIRM" || u.Used < u.Most || u.Used > u.Most+2 {
			t.Errorf("at the first reject: %+v", u)
		}
	}
}

func TestTheSharesOfAnInstrumentAreWatched(t *testing.T) {
	for terms, want := range map[string]LimitUse{
		"stop=2000":         {"share of stop orders", 2000, stopsPerFirm, "FIRM"},
		"stop=2000 trail=5": {"share of trailing stops", 2000, 2048, "FIRM"},
		"aon":               {"share of all-or-none orders", 2000, 2048, "FIRM"},
	} {
		s := newWebStory(t)
		s.limits.Orders = 1 << 13
		s.m = restored(t, s.limits, s.m)
		for i := range want.Used {
			s.m.Apply(new(s.command(strings.Fields(fmt.Sprintf("A enter o%d buy 1@900 %s", i, terms)))), nil)
		}
		if got := restored(t, s.limits, s.m).LimitUses(); !slices.Contains(got, want) {
			t.Errorf("%s: got %+v", terms, got)
		}
		s.propose(ParticipantTerms{"FIRM", AccountTerms{WholeCapacity: true}})
		if slices.Contains(s.m.LimitUses(), want) {
			t.Errorf("%s: a participant with the whole capacity has a share", terms)
		}
	}
}
