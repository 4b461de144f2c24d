package admin

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/failure"
	"exchange/internal/logon"
)

// restoredMarket has a deposit of FIRM, and then the first commands of a new history.
func restoredMarket(t *testing.T) *oneMarket {
	r := openMarket()
	must(t, r, "participant/add?name=OTHER", "deposit?participant=FIRM&currency=USD&amount=100&transfer_id=in",
		"withdraw?participant=FIRM&currency=USD&amount=1&transfer_id=kept")
	r.restore()
	return r
}

func (r *oneMarket) restore() {
	r.apply(book.Command{Kind: book.Tick, Code: book.NewHistory, InSeq: 1},
		book.Command{Kind: book.TradingAction, Code: book.StateHalted})
}

func must(t *testing.T, r Replica, requests ...string) {
	t.Helper()
	for _, request := range requests {
		if err := serve(t, r, request); err != nil {
			t.Fatalf("%s: %v", request, err)
		}
	}
}

// paysOut reports whether a withdrawal and a transfer without a yes are booked.
func paysOut(t *testing.T, r *oneMarket) bool {
	t.Helper()
	var booked [2]bool
	for i, request := range []string{"withdraw?participant=FIRM", "transfer?from=FIRM&to=OTHER"} {
		id := fmt.Sprint("out", r.Index())
		err := serve(t, r, request+"&currency=USD&amount=1&transfer_id="+id)
		booked[i] = r.Booked(id)
		if booked[i] != (err == nil) || err != nil && !strings.Contains(err.Error(), "exchange admin resume") {
			t.Errorf("%s: booked is %t, error %v", request, booked[i], err)
		}
	}
	if booked[0] != booked[1] {
		t.Errorf("a withdrawal and a transfer are booked: %v", booked)
	}
	return booked[0]
}

func TestARestoredMarketPaysNothingOutUntilItIsResumed(t *testing.T) {
	r := restoredMarket(t)
	for _, step := range []struct {
		request string
		pays    bool
	}{
		{"deposit?participant=FIRM&currency=USD&amount=1&transfer_id=more", false},
		{"withdraw?participant=FIRM&currency=USD&amount=1&transfer_id=kept", false}, // a repeat
		{"halt", false}, {"new-day?request_id=a", false},
		{"resume", true}, {"halt", true}, {"restore", false}, {"resume", true},
	} {
		if step.request == "restore" {
			r.restore()
		} else {
			must(t, r, step.request)
		}
		if paysOut(t, r) != step.pays {
			t.Errorf("after %s, the market pays out: %t", step.request, !step.pays)
		}
	}
}

func TestAnOrdinaryHaltStopsNoPayout(t *testing.T) {
	// An older release has resumed the market, or a leader has died before it wrote the note.
	r := restoredMarket(t)
	r.apply(book.Command{Kind: book.TradingAction, Code: book.StateTrading})
	must(t, r, "halt")
	if !paysOut(t, r) {
		t.Error("the halted market pays nothing out")
	}
}

func TestOnlyAnAdminBooksALostWithdrawalAgain(t *testing.T) {
	const lost = "withdraw?participant=FIRM&currency=USD&amount=40&transfer_id=lost"
	r := restoredMarket(t)
	r.role = logon.Treasury
	if err := serve(t, r, lost+"&yes=true"); err == nil || r.Booked("lost") {
		t.Errorf("the role treasury has confirmed it: %v", err)
	}
	r.role = logon.Admin
	if err := serve(t, r, lost); !errors.As(err, new(failure.Unconfirmed)) {
		t.Errorf("an admin is not asked: %v", err)
	}
	must(t, r, lost+"&yes=true")
	if !r.Booked("lost") || paysOut(t, r) {
		t.Errorf("booked is %t, or other payouts continue", r.Booked("lost"))
	}
}
