package book

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// sharesStory returns a market with small tables. The firm WORST has the FIX sessions A, C and D,
// and the OUCH account O. The firm OTHER has the FIX session B and the OUCH account P.
func sharesStory(t *testing.T) webStory { return sharesStoryUnder(t, NewestVersion) }

func sharesStoryUnder(t *testing.T, version int) webStory {
	limits := Limits{Orders: 1 << 13, ClientIDs: 1 << 15, PriceNodes: 600, Instruments: 2, Participants: 2, Sessions: 6}
	s := webStory{&story{t: t, limits: limits, m: InitialMarket(limits)}}
	s.play(fmt.Sprint("behaviour ", version))
	s.play("list ABC tick=1 lot=1; list XYZ tick=1 lot=1; participant WORST; participant OTHER")
	s.play("session A of=WORST; session C of=WORST; session D of=WORST; session O of=WORST ouch")
	s.play("session B of=OTHER; session P of=OTHER ouch; system Q; A logon; B logon; C logon; D logon; O logon; P logon")
	s.m.shares.stops, s.m.shares.waiting, s.m.shares.waitingPerFirm = 3000, 100, 80
	return s
}

// refusal applies one line of a test script. It returns the first reject or cancel reason that the
// request's session gets, or NoReason. It ignores the ordinary cancel of an immediate-or-cancel
// remainder.
func (s webStory) refusal(line string) Reason {
	s.now++
	c := s.command(strings.Fields(line))
	c.Time = s.now
	for _, e := range s.m.Apply(&c, nil) {
		if e.Session == c.Session && e.Reason != NoReason && e.Reason != ImmediateOrCancelRest {
			return e.Reason
		}
	}
	return NoReason
}

// One firm uses all its sessions to fill each table of the book, until its requests are rejected.
// Another firm's request of the same kind must still be accepted, and that firm must be able to
// trade. docs/reference/limits.md lists the tables.
func TestOneFirmFillsNoTableForTheOthers(t *testing.T) {
	for _, table := range []struct {
		name, before string
		request      func(session string, i int) string
		refusal      Reason
	}{
		{"open orders", "", counted("enter o# buy 1@5 ABC"), ShareOfOrdersFull},
		{"price nodes, by limits", "", counted("enter o# buy 1@#000 ABC"), ShareOfLevelsFull},
		{"price nodes, by hidden orders", "", counted("enter o# buy 1@#000 ABC hidden"), ShareOfLevelsFull},
		{"price nodes, by stops", "", counted("enter o# buy 1@market ABC stop=#000"), ShareOfLevelsFull},
		{"stops", "", counted("enter o# buy 1@market ABC stop=9"), ShareOfStopsFull},
		{"trailing stops", "", counted("enter o# buy 1@market ABC stop=9 trail=5"), ShareOfTrailingFull},
		{"all-or-none orders", "", counted("enter o# buy 2@5 ABC aon"), ShareOfAllOrNoneFull},
		{"client ids", "", counted("enter o# buy 1@5 ABC ioc"), ShareOfIDsFull},
		{"details", "", counted("enter o# buy 1000@5 ABC show=#"), ShareOfIDsFull},
		{"waiting requests", "A enter s sell 1000@9 ABC show=1; A enter b buy 1000@9 ABC", counted("enter o# buy 1@5 ABC"), ShareOfWaitingFull},
	} {
		t.Run(table.name, func(t *testing.T) {
			s, sent := sharesStory(t), 0
			if table.name == "details" { // Later versions have no share of the details.
				s = sharesStoryUnder(t, TurnsVersion)
				s.m.details.limit = 64
			}
			if table.before != "" {
				s.play(table.before)
			}
			for _, session := range []string{"A", "C", "D"} {
				why := NoReason
				for ; why == NoReason && sent < 1<<16; why = s.refusal(table.request(session, sent)) {
					sent++
				}
				if why != table.refusal {
					t.Fatalf("request %d of the firm, in session %s, gets %q", sent, session, why)
				}
			}
			for range 10 {
				sent++
				if why := s.refusal(table.request("B", sent)); why != NoReason {
					t.Fatalf("after %d requests of the firm, another firm gets %q", sent, why)
				}
			}
			s.many(1, "B enter bid buy 1@7 XYZ; P enter 1 sell 1@7 XYZ")
			if s.m.Statistics(2).Volume != 1 {
				t.Error("the other firm does not trade")
			}
		})
	}
}

func counted(request string) func(string, int) string {
	return func(session string, i int) string {
		return session + " " + strings.ReplaceAll(request, "#", fmt.Sprint(i))
	}
}

// An OUCH Cancel can still identify its order by the UserRefNum from before a Replace, even after
// another firm has made very many replacements.
func TestOneFirmLeavesRoomForFormerNumbers(t *testing.T) {
	s := sharesStoryUnder(t, TurnsVersion) // later versions keep these numbers by session
	s.play("O enter 1 buy 1@5 ABC; P enter 1 buy 1@5 ABC")
	for number := 1; number < 2*s.limits.Orders; number++ {
		s.refusal(fmt.Sprintf("O replace %d %d 1@5", number+1, number))
	}
	s.m = restored(t, s.limits, s.m)
	s.play("P replace 2 1 1@6; P cancel 1 0")
	if s.m.Resting() != 1 || s.m.ids.Numbers() != s.limits.Orders/2+1 {
		t.Errorf("%d orders rest, and %d numbers are kept", s.m.Resting(), s.m.ids.Numbers())
	}
}

// In a large book, one firm has the maximum number of mass cancels in progress. Another firm's mass
// cancel must still be answered at once.
func TestOneFirmLeavesPassesForOthers(t *testing.T) {
	s := sharesStoryUnder(t, TurnsVersion) // later versions need no pass for one firm's orders
	s.many(4000, "O enter 1#1 buy 1@5 ABC")
	s.play("A enter far buy 1@1 ABC; C enter far buy 1@1 ABC; B enter ask sell 1@9 ABC; B enter other buy 1@9 XYZ")
	s.many(sweepsPerSession, "A mass-cancel m# session; C mass-cancel m# session")
	if why := s.refusal("A mass-cancel more session"); why != TooManyMassCancels {
		t.Errorf("a further mass cancel gets %q", why)
	}
	events := s.apply(s.command(strings.Fields("B mass-cancel m session")))
	if !slices.ContainsFunc(events, func(e Event) bool { return e.Kind == MassCancelled && e.Qty == 2 }) {
		t.Errorf("the other firm's mass cancel has these events: %v", events)
	}
}
