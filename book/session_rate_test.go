package book

import (
	"fmt"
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
		{NewestVersion, 9, 1000, Replaced}, {TurnsVersion, 9, 1000, Rejected},
		{NewestVersion, 10, 1000, Rejected}, {NewestVersion, 9, 1100, Rejected}, {NewestVersion, 9, 1001, Rejected},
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
		s := makersStory(t, NewestVersion,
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

// overRate applies a FIX Replace above its session's rate.
func (s webStory) overRate(line string) {
	c := s.command(strings.Fields(line))
	c.Conditions |= OverRate
	s.apply(c)
}

func TestTheLatestAliasesSurviveARestore(t *testing.T) {
	s := newCrossing(t, NewestVersion)
	s.play("B enter x buy 5@10")
	for i := range aliasesPerSession {
		s.overRate(fmt.Sprintf("B replace r%d x 5@11", i))
	}
	s.m = restored(t, s.limits, s.m)
	s.overRate("B replace last x 5@11")
	if got := s.answers("A cancel a r1; B cancel b r0; B cancel c r1"); got != "I:a I:b C:c" {
		t.Errorf("got %q", got)
	}
}

// The orders x and 1 have 7 lots, and the orders y and 2 have 9 lots.
func TestARejectedRequestTakesNoIDFromAnotherOrder(t *testing.T) {
	const orders = "B enter x sell 7@130 ABC; B enter y sell 9@130 ABC; O enter 1 sell 7@130 ABC; O enter 2 sell 9@130 ABC"
	const busy = "A enter s sell 1000@100 ABC show=1; A enter large buy 2000@120 ABC ioc"
	for _, before := range []string{orders, orders + ";" + busy, busy + ";" + orders} {
		for _, test := range []struct{ rejected, cancel string }{
			{"B replace y x 7@131", "B cancel c y"}, {"B replace z y 9@131", "B cancel c z"},
			{"B cancel y x", "B cancel c y"}, {"B enter y sell 7@130 ABC", "B cancel c y"},
			{"O replace 2 1 7@131", "O cancel 2 0"},
		} {
			for _, overRate := range []bool{false, true} {
				s := makersStory(t, NewestVersion, before)
				c := s.command(strings.Fields(test.rejected))
				if overRate && c.Kind == Replace {
					c.Conditions |= OverRate
				}
				if overRate && c.Protocol == OUCH {
					c.RefuseOverOUCH(NotAuthorized, 0x29)
				}
				s.apply(c)
				got := s.reportsOfOther(test.cancel)
				if !strings.Contains(got, " cancelled 0/9") || strings.Contains(got, " cancelled 0/7") {
					t.Errorf("%s; %v, above the rate %v: %s", before, test, overRate, got)
				}
			}
		}
	}
}

func TestAnAliasOfAnIDOnDiskSparesYesterdaysOrder(t *testing.T) {
	s := newCrossing(t, NewestVersion)
	s.answers("A enter x buy 5@10 gtc; A replace kept x 6@10; day; A enter x buy 7@9; A enter y buy 7@9")
	s.overRate("A replace ofX x 7@8")
	s.overRate("A replace ofY y 7@8")
	s.answers("A cancel a x")
	s.apply(Command{Kind: SealIDs})
	s.apply(Command{Kind: ForgetIDs, InSeq: s.m.Sealed().Mark()})
	if got := s.answers("A cancel b ofX; A cancel c ofY; A cancel d kept"); got != "I:b C:c C:d" {
		t.Errorf("got %q", got)
	}
}
