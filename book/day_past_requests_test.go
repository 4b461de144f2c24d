package book

import (
	"strings"
	"testing"
)

func TestFIXRequestsWithYesterdaysIDs(t *testing.T) {
	const replaced = "A enter a buy 5@10 gtc; A replace b a 6@10; A replace c b 7@10; day"
	const resent, pulled = "A enter a buy 5@10 gtc possresend", "A mass-cancel m session; A enter a buy 5@10 gtc; day"
	playCrossings(t, []crossingCase{
		{"a resent order", replaced, resent, "A:a", "T:a"},
		{"a resent order that has ended since", replaced + "; A cancel d c; day", resent, "A:a", "T:a"},
		{"a resent Replace", replaced, "A replace b a 6@10 possresend", "I:b", "T:b"},
		{"an unmarked resend of a Replace", replaced, "A replace b a 6@10", "I:b", "I:b"},
		{"a cancel by a former id", replaced, "A cancel d b", "I:d", "C:d"},
		{"a reduction by a former id", replaced, "A replace d a 2@10", "I:d", "R:d"},
		{"an id that is used again", replaced, "A enter a buy 1@9 ioc; A cancel d a", "A:a C:a I:d", "A:a C:a I:d"},
		{"another session's id", replaced, "B cancel d b", "I:d", "I:d"},
		{"a resent mass cancel", pulled, "A mass-cancel m session possresend", "C:a X:m", "X:m"},
		{"today's mass cancel with yesterday's id", pulled + "; A enter b buy 5@9",
			"A mass-cancel m session possresend", "C:a C:b X:m", "C:a C:b X:m"},
		{"the same after a good-till order", pulled + "; A enter b buy 5@9 gtc",
			"A mass-cancel m session possresend", "C:a C:b X:m", "C:a C:b X:m"},
		{"the same after a Replace", "A mass-cancel m session; " + replaced + "; A replace b c 5@9",
			"A mass-cancel m session possresend", "C:b X:m", "C:b X:m"},
		{"a resent mass cancel after yesterday's Replace", "A mass-cancel m session; " + replaced,
			"A mass-cancel m session possresend", "C:c X:m", "X:m"},
		{"a new order with the id of a Replace", replaced, "A enter b buy 2@9 possresend", "A:b", "A:b"},
		{"the same if the order has ended", "A enter a buy 5@10; A replace b a 6@10; day",
			"A enter b buy 6@10 possresend; A enter b buy 2@9 possresend", "T:b T:b", "T:b A:b"},
		{"a new mass cancel", pulled, "A mass-cancel m session", "C:a X:m", "C:a X:m"},
	})
}

func TestYesterdaysMassCancelIsNotExecutedAgain(t *testing.T) {
	const pulled = "A mass-cancel m session; A enter a buy 5@10 gtc; day"
	const resent = "A mass-cancel m session possresend"
	playNewest(t, []newestCase{
		{"after an order of today", pulled + "; A enter b buy 5@9", resent, "C:a C:b X:m", "X:m"},
		{"after a Replace of today", pulled + "; A replace b a 5@9", resent, "C:b X:m", "X:m"},
		{"after a weekend", pulled + "; day; day; A enter b buy 5@9", resent, "C:a C:b X:m", "X:m"},
		{"without PossResend", pulled + "; A enter b buy 5@9", "A mass-cancel m session", "C:a C:b X:m", "C:a C:b X:m"},
		{"with another id", pulled, "A mass-cancel n session possresend", "C:a X:n", "C:a X:n"},
	})
}

func TestAFormerIDInYesterdaysSealedTableFindsItsOrder(t *testing.T) {
	s := newCrossing(t, MakersVersion)
	s.answers("A enter a buy 5@10 gtc; A replace b a 6@10")
	s.apply(Command{Kind: SealIDs})
	if got := s.answers("A replace c b 7@10; day; A cancel d a"); got != "U:c C:d" {
		t.Errorf("got %q", got)
	}
}

func TestAMassCancelForAnotherAccountIsNoResend(t *testing.T) {
	for account, want := range map[string]bool{"ann": true, "bob": false, "": false} {
		s := newCrossing(t, MakersVersion)
		repeats := func(account string) bool {
			c := s.command(strings.Fields("A mass-cancel m session possresend"))
			c.SetAccount(name(account))
			return s.apply(c)[0].OrderID != 0
		}
		repeats("ann")
		s.answers("day")
		if got := repeats(account); got != want {
			t.Errorf("account %q: yesterday's answer is repeated: %v", account, got)
		}
	}
}

func TestAnEarlierDaysIDFindsNoOrderOfAnotherAccount(t *testing.T) {
	const open, ended = "A enter a buy 5@10 gtc for ann; A replace b a 6@10; day", "A enter a buy 5@10 for ann; day"
	const moved, resent = "A enter a buy 5@10 gtc for ann; A replace b a 6@10 for bob", "A enter a buy 5@10 possresend"
	playNewest(t, []newestCase{
		{"a cancel", open, "A cancel c a", "C:c", "I:c"},
		{"a cancel by the current id", open, "A cancel c b", "C:c", "C:c"},
		{"a cancel with the order id", open, "A cancel c a order 1", "C:c", "C:c"},
		{"a cancel with another order id", open, "A cancel c a order 2", "I:c", "I:c"},
		{"a Replace", open, "A replace c a 7@10 for bob", "U:c", "I:c"},
		{"a resent Replace", open, "A replace b a 6@10 possresend", "T:b", "T:b"},
		{"a Replace with reused ids", open + "; A replace c b 7@10; day", "A replace b a 6@10 possresend for bob", "T:b", "I:b"},
		{"the status of an open order", open, "A status q a for bob; A status q a for ann; A status q a", "T:a T:a T:a", "unknown T:a T:a"},
		{"the status of an ended order", ended, "A status q a for bob; A status q a for ann; A status q a", "T:a T:a T:a", "unknown T:a T:a"},
		{"orders like an open one", open, resent + " for ann;" + resent + " for bob", "T:a T:a", "T:a A:a"},
		{"orders like an ended one", ended, resent + " for ann;" + resent + " for bob", "T:a T:a", "T:a A:a"},
		{"orders like one that ended today", open + "; A cancel c b", resent + " for ann;" + resent + " for bob", "T:a T:a", "T:a A:a"},
		{"a resend that omits the account", ended, resent, "T:a", "T:a"},
		{"only the new order has an account", "A enter a buy 5@10; day", resent + " for bob", "T:a", "A:a"},
		{"a resend after a change of account", moved + "; day", resent + " for ann", "T:a", "T:a"},
		{"the same if the order has ended", moved + "; A cancel c b; day", resent + " for ann", "T:a", "T:a"},
	})
}

func TestAResendIsKnownAfterAChangeOfAccount(t *testing.T) {
	const entered, resent = "A enter a buy 5@10 gtc for ann", "A enter a buy 5@10 possresend for ann"
	const replaced, moves = entered + "; A replace b a 6@10 for ann", "; A replace c b 7@10 for bob"
	playNewest(t, []newestCase{
		{"two Replaces", replaced + moves + "; day",
			"A replace b a 6@10 possresend for ann; A replace c b 7@10 possresend for bob", "T:b T:c", "T:b T:c"},
		{"a change today", replaced + "; day" + moves, resent, "T:a", "T:a"},
		{"a change on a day in between", replaced + "; day" + moves + "; day; A replace d c 8@10", resent, "T:a", "T:a"},
		{"the order has ended since", replaced + "; day" + moves + "; day; A cancel d c", resent, "T:a", "T:a"},
		{"a status request is no resend", replaced + moves + "; day", "A status q a for ann", "T:a", "unknown"},
	})
	const other = "A enter a buy 5@10 possresend for bob"
	for _, c := range []struct{ under16, under17, request, want string }{
		{replaced + moves, "day", resent, "T:a"},
		{replaced + moves, "A replace d c 8@10; day", resent, "T:a"},
		{replaced + moves, "day; A replace d c 8@10", resent, "T:a"},
		{entered + "; A cancel b a for bob", "day", resent, "T:a"},
		{entered, "A replace b a 6@10; day", other, "A:a"},
		{"day", entered + "; day; A cancel b a; day", other, "A:a"},
	} {
		s := newCrossing(t, 16)
		s.answers(c.under16 + "; behaviour 17;" + c.under17)
		if got := s.answers(c.request); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestABrokersOwnOrderDoesNotRepeatACustomersOrder(t *testing.T) {
	s := newCrossing(t, int(KnownBehaviour()))
	s.propose(omnibus("FIRM", true))
	s.answers("A enter a buy 5@10 for ann; day")
	if got := s.answers("A enter a buy 5@10 possresend"); got != "A:a" {
		t.Errorf("got %q", got)
	}
}
