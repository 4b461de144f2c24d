package admin

import (
	"errors"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/failure"
	"exchange/internal/reference"
)

// endingDay is a replica whose leader takes the further steps of a day's end.
type endingDay struct{ *oneMarket }

func (r endingDay) Read(f func(*book.Market, bool)) error {
	if r.Phase() != book.StartOfMarketHours {
		r.apply(EndOfDay(r.Market, nil)...)
	}
	return r.oneMarket.Read(f)
}

func TestTheLeaderRequiresAYes(t *testing.T) {
	for _, c := range []struct {
		request, why string
		done         func(*oneMarket) bool
	}{
		{"end-day?operator=ann", "1 order would be cancelled", func(r *oneMarket) bool { return r.Resting() == 0 }},
		{"trade/correct?match=2&price=1.05", "was at 10.00, and 1.05 is more than 10 %",
			func(r *oneMarket) bool { return len(r.CancelledTrades()) > 0 }},
	} {
		s := traded(t)
		s.enter("CLIENT2>EXCHANGE", "ABC", book.Sell, 100, 5) // The seller's low limit allows the correction.
		request, r := c.request, endingDay{s.r}
		for _, no := range []string{"", "&yes=false"} {
			err := serve(t, r, request+no)
			if !errors.As(err, new(failure.Unconfirmed)) || !strings.Contains(err.Error(), c.why) || c.done(s.r) {
				t.Errorf("%s: done is %t, error %v", request+no, c.done(s.r), err)
			}
		}
		if err := serve(t, r, request+"&yes=true"); err != nil || !c.done(s.r) {
			t.Errorf("%s with a yes: done is %t, error %v", request, c.done(s.r), err)
		}
	}
}

// An order from before cluster version 20 that lacks cover ends only if an operator has decided so.
func TestResumeNeedsAYesWhileOrdersLackCover(t *testing.T) {
	for _, decision := range []string{"resume?yes=true", "participant/change?name=FIRM1&without_cover=true",
		"cancel-orders?participant=FIRM1&operator=ann"} {
		s := &story{t: t, r: emptyMarket(book.SafeVersion - 1)}
		if _, err := Follow(s.r, reference.File{Replica: 1, Data: reference.OfConfig(new(config.Default()))}); err != nil {
			t.Fatal(err)
		}
		s.step("open", nil)
		s.order("CLIENT1>EXCHANGE", "ABC", book.Sell, 1000, 5)
		s.ask("deposit?participant=FIRM2&currency=USD&amount=100&transfer_id=one", nil)
		if uncovered := book.AccountsOf(s.r.Market).Uncovered(); len(uncovered) != 1 {
			t.Fatalf("the rise would leave the participants %v without cover, want FIRM1", uncovered)
		}
		s.r.apply(book.Command{Kind: book.TradingAction, Code: book.StateHalted},
			book.Command{Kind: book.RaiseBehaviour, Code: book.NewestVersion})
		err := serve(t, s.r, "resume")
		if !errors.As(err, new(failure.Unconfirmed)) || !strings.Contains(err.Error(), "FIRM1") || !s.r.Halted() {
			t.Errorf("resume: halted is %t, error %v", s.r.Halted(), err)
		}
		if err := errors.Join(serve(t, s.r, decision), serve(t, s.r, "resume")); err != nil || s.r.Halted() {
			t.Errorf("after %s: halted is %t, error %v", decision, s.r.Halted(), err)
		}
	}
}

func TestHarmlessRequestsNeedNoYes(t *testing.T) {
	s := traded(t)
	s.enter("CLIENT2>EXCHANGE", "ABC", book.Sell, 100, 1)
	if err := serve(t, s.r, "trade/correct?match=2&price=9.95"); err != nil {
		t.Error(err)
	}
	if err := serve(t, endingDay{openMarket()}, "end-day"); err != nil {
		t.Error(err)
	}
}

func TestOrdersLoseTheirCoverOnlyWithAYes(t *testing.T) {
	const deposit = "deposit?participant=FIRM2&currency=USD&amount=5&transfer_id=a"
	for _, requests := range [][]string{
		{deposit},
		{"participant/change?name=FIRM1&without_cover=true", deposit,
			"participant/change?name=FIRM1&without_cover=false"},
	} {
		s, last := traded(t), requests[len(requests)-1]
		must(t, s.r, requests[:len(requests)-1]...)
		err := serve(t, s.r, last)
		if !errors.As(err, new(failure.Unconfirmed)) || !strings.Contains(err.Error(), "1 order ") || s.r.Resting() != 1 {
			t.Errorf("%s leaves %d orders; error %v", last, s.r.Resting(), err)
		}
		said := s.ask(last+"&yes=true", nil)
		if s.r.Resting() != 0 || last != deposit && !strings.Contains(said, "ends 1 order") {
			t.Errorf("%s with a yes leaves %d orders: %s", last, s.r.Resting(), said)
		}
	}
}
