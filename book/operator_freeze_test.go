package book

import "testing"

// restart continues the story with a market that is restored from a snapshot.
func (s webStory) restart() {
	s.t.Helper()
	restored, err := RestoreMarket(s.limits, s.m.AppendSnapshot(nil))
	if err != nil || restored.Hash() != s.m.Hash() {
		s.t.Fatalf("the restored market differs: %v", err)
	}
	s.m = restored
}

func TestAFreezeStopsOrdersAndMoneyAcrossASnapshot(t *testing.T) {
	s := newWebStoryUnder(t, TurnsVersion)
	withdraw := func(id string) Reason {
		return s.propose(Transfer{ID: id, Participant: "FIRM", Currency: "USD", Amount: "1", Withdraw: true})
	}
	s.propose(Transfer{ID: "in", Participant: "FIRM", Currency: "USD", Amount: "100", MarketCurrency: "USD"})
	s.play("operate freeze FIRM")
	s.expect(webLimit("a", Buy, 1, 10), "accepted 1")
	wantEqual(t, NoReason, withdraw("before"))

	s.play("behaviour newest; operate freeze FIRM; operate block FIRM; operate unblock FIRM")
	wantEqual(t, CancelledByExchange, s.order("a").Reason)
	for _, id := range []string{"b", "c"} {
		s.expect(webLimit(id, Buy, 1, 10), "rejected 0 "+ParticipantBlocked.String())
		wantEqual(t, ParticipantFrozen, withdraw("during"))
		wantEqual(t, NoReason, withdraw("before"))
		s.restart()
	}
	wantEqual(t, "99", s.m.Balances(1)[0].Total.String())

	s.play("operate unfreeze FIRM")
	s.expect(webLimit("d", Buy, 1, 10), "accepted 2")
	wantEqual(t, NoReason, withdraw("during"))
}

func TestAReusedParticipantNumberIsNotFrozen(t *testing.T) {
	s := webStory{&story{t: t, limits: Limits{Orders: 8, ClientIDs: 8, PriceNodes: 100, Instruments: 1, Participants: 1, Sessions: 1}}}
	s.m = InitialMarket(s.limits)
	s.play("behaviour newest; participant OLD; operate freeze OLD")
	s.propose(ParticipantChange{ParticipantSpec: ParticipantSpec{Name: "OLD"}, Op: OpRemove})
	wantEqual(t, true, AccountsOf(s.m).Frozen(1))
	s.propose(ParticipantChange{ParticipantSpec: ParticipantSpec{Name: "NEW"}})
	wantEqual(t, "NEW", s.m.Participant(1))
	wantEqual(t, false, AccountsOf(s.m).Frozen(1))
}
