package book

import "testing"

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
		{"a new mass cancel", pulled, "A mass-cancel m session", "C:a X:m", "C:a X:m"},
	})
}

func TestAFormerIDInYesterdaysSealedTableFindsItsOrder(t *testing.T) {
	s := newCrossing(t, MakersBehaviour)
	s.answers("A enter a buy 5@10 gtc; A replace b a 6@10")
	s.apply(Command{Kind: SealIDs})
	if got := s.answers("A replace c b 7@10; day; A cancel d a"); got != "U:c C:d" {
		t.Errorf("got %q", got)
	}
}
