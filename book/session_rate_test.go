package book

import (
	"strings"
	"testing"
)

// The stories of package fix cover the FIX requests.
func TestOnlyAnOUCHReductionPassesTheRate(t *testing.T) {
	for _, test := range []struct {
		version    int
		qty, price int64
		want       EventKind
	}{
		{MakersBehaviour, 9, 1000, Replaced}, {TurnsBehaviour, 9, 1000, Rejected},
		{MakersBehaviour, 10, 1000, Rejected}, {MakersBehaviour, 9, 1100, Rejected}, {MakersBehaviour, 9, 1001, Rejected},
	} {
		s := fieldsStory(t, test.version)
		s.say("O enter 1 buy 10@10")
		c := s.command(strings.Fields("O replace 2 1 10@10"))
		c.Qty, c.Price = test.qty, test.price
		c.Conditions |= OverRate
		c.RefuseOverOUCH(NotAuthorized, 0x29)
		if got := s.apply(c)[0].Kind; got != test.want || s.m.Resting() != 1 {
			t.Errorf("%+v: %v, with %d open orders", test, got, s.m.Resting())
		}
	}
}

func TestAReductionOfAWaitingOrderPassesTheRate(t *testing.T) {
	for line, passes := range map[string]bool{"O replace 2 1 5@130": true, "O replace 2 1 5@131": false} {
		s := makersStory(t, MakersBehaviour,
			"A enter s sell 1000@100 ABC show=1; A enter large buy 2000@120 ABC ioc; O enter 1 sell 9@130 ABC")
		c := s.command(strings.Fields(line))
		c.Conditions |= OverRate
		c.RefuseOverOUCH(NotAuthorized, 0x29)
		s.apply(c)
		if got := s.reportsOfOther("tick"); strings.Contains(got, "2 replaced 5/5") != passes {
			t.Errorf("%s: %s", line, got)
		}
	}
}
