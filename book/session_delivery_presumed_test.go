package book

import "testing"

func TestAFillIsRepeatedUnlessItWasRead(t *testing.T) {
	const filled = "O enter 1 buy 5@10; A enter a sell 5@10; O heartbeats; A heartbeats"
	const next = "day reset; O logon; A logon"
	playCrossings(t, []crossingCase{
		{"the clients hang", filled, next, "", "again:1 again:a"},
		{"the clients die", filled + "; O disconnect; A disconnect", next, "", "again:1 again:a"},
		{"the clients close", filled + "; O closes; A closes", next, "", ""},
		{"a login after the fill", filled + "; O resume 3; A closes", next, "", ""},
		{"a login before the fill", filled + "; O disconnect; O resume 2; A closes", next, "", "again:1"},
		{"the replica fails", filled + "; O logon; A logon", next, "", ""},
		{"the clients die, and later the replica", filled + "; O disconnect; O logon; O logon; A closes", next, "", "again:1"},
		{"the clients hang twice", filled + ";" + next + "; O heartbeats; A heartbeats", next, "", "again:1 again:a"},
	})
}

func TestOnlyAProofConfirmsAFill(t *testing.T) {
	for _, end := range []string{"O disconnect; A disconnect", "O logon; A logon"} {
		s := newCrossing(t, contractsVersion)
		s.answers("O enter 1 buy 5@10; A enter a sell 5@10; O heartbeats; A heartbeats;" + end)
		if got := s.answers("day reset; O logon; A logon"); got != "again:1" {
			t.Errorf("after %q: got %q, want only the OUCH fill again", end, got)
		}
	}
}

func TestAResetElsewhereWaitsForTheReceiptOfALogout(t *testing.T) {
	for version, want := range map[byte]EventKind{MakersVersion: SessionMessageSent, contractsVersion: CommandDropped} {
		m := marketWithGateways(version)
		fillOften(m, 1, 1)
		m.Apply(&Command{Kind: SessionMessage, Protocol: FIX, Session: 1, Epoch: 1, InSeq: 2, Code: MsgLogout}, nil)
		logon := Command{Kind: Logon, Protocol: FIX, Session: 1, InSeq: 3, Flags: ResetNumbers}
		logon.LogonAt(2, 0)
		if events := m.Apply(&logon, nil); events[len(events)-1].Kind != want {
			t.Errorf("version %d: the Logon gives %v, want %v", version, events[len(events)-1].Kind, want)
		}
	}
}

// The latest presumed fills stay, and they never displace a report that was certainly missed.
func TestPresumedFillsAreBounded(t *testing.T) {
	for missed, want := range []int{maxPresumed, 1 + maxPresumed/2 + 10} {
		s := newCrossing(t, MakersVersion)
		s.step("A disconnect")
		fillOften(s.m, 2, missed)
		from := s.step("A logon")[0].OutSeq
		fillOften(s.m, 2, maxPresumed+10)
		c := s.command([]string{"A", "message"})
		c.Confirm(Receipt{From: from, To: from + maxPresumed + 10})
		s.apply(c)
		s.answers("day reset")
		again := s.step("A logon")[1:]
		if len(again) != want || (again[0].Cum == 1) != (missed == 1) || again[want-1].Cum != maxPresumed+10 ||
			again[want-1].Flags&PossResend == 0 || s.m.delivery.presumed != 0 {
			t.Errorf("%d missed: %d fills come again, not %d", missed, len(again), want)
		}
	}
}
