package web

import (
	"fmt"
	"testing"
	"time"

	"exchange/book"
)

func TestTransfersComeWhole(t *testing.T) {
	r := withFees(t)
	for i := range 120 {
		r.propose(book.Transfer{ID: fmt.Sprint("more-", i), Participant: "BOB", Currency: "USD", Amount: "1"})
	}
	for _, target := range []string{"/transfers?type=deposit", "/accounts/USD/transfers?limit=5",
		"/accounts/USD/ledger?start_date=2026-01-01"} {
		if rows, _ := r.send(r.bob, "GET "+target).value.([]any); len(rows) != 121 {
			t.Errorf("%s has %d rows", target, len(rows))
		}
	}
}

func TestTooManyTransfersForOneAnswerAreAnError(t *testing.T) {
	r := withFees(t)
	for i := range maxWhole {
		r.propose(book.Transfer{ID: fmt.Sprint("more-", i), Participant: "BOB", Currency: "USD", Amount: "1"})
	}
	r.send(r.bob, "GET /transfers?limit=5", jsonClient).expect(t, "ccxt", 400, "more than 10000 items: give start_date")
	r.readList("GET /transfers?limit=5", "", byHeader).expect(t, "another client", maxWhole+1, false)
	r.expect(r.bob, "GET /transfers?limit=5&after=2030-01-01", 200)
}

// A trade and its fee have one time, so no page may end between them.
func TestCCXTPagesTheLedgerByTime(t *testing.T) {
	r := withFees(t)
	r.expect(r.ann, post(`"side":"sell","price":"10","size":"100"`), 200)
	for range 4 {
		r.expect(r.bob, post(`"side":"buy","price":"10","size":"10"`), 200)
	}
	for limit := 2; limit <= 9; limit++ {
		for _, forward := range []bool{true, false} {
			list := fmt.Sprint("GET /accounts/USD/ledger?limit=", limit)
			if got := r.pageAsCCXT(list, limit, forward, stockCCXT); got.items != 9 || got.last.status != 200 {
				t.Errorf("limit %d, forward %v: %d rows of 9, and %s", limit, forward, got.items, got.last.text)
			}
		}
	}
}

// Clients write the last day of the calendar for "no end". Nanoseconds cannot count that far.
func TestAnEndDateMayBeFarInTheFuture(t *testing.T) {
	r := withFees(t)
	for i := range 3 {
		r.propose(book.Transfer{ID: fmt.Sprint("more-", i), Participant: "BOB", Currency: "USD", Amount: "1"})
	}
	got := r.readList("GET /accounts/USD/ledger?limit=3&end_date=9999-12-31", "", byHeader)
	if got.items != 4 || got.last.status != 200 {
		t.Errorf("%d rows of 4, and %s", got.items, got.last.text)
	}
}

// coinbasepro-csharp pages transfers by times without a zone.
func TestTransfersBeforeAndAfterATime(t *testing.T) {
	r := withFees(t)
	r.time += int64(time.Hour)
	r.propose(book.Transfer{ID: "later", Participant: "BOB", Currency: "USD", Amount: "7"})
	last := r.expect(r.bob, "GET /transfers?start_date=2026-03-09T15:00:00", 200).column("created_at")
	for cursor, want := range map[string]string{"before=2026-03-09T15:00:00": "7", "after=2026-03-09T15:00:00": "1002.5",
		"before=" + last: "", "after=" + last: "1002.5"} {
		if got := r.expect(r.bob, "GET /transfers?type=deposit&limit=100&"+cursor, 200).column("amount"); got != want {
			t.Errorf("%s: %q, want %q", cursor, got, want)
		}
	}
	r.expect(r.bob, "GET /transfers?after=noon", 400, "before and after must be")
}

func TestAnswersAreCounted(t *testing.T) {
	r := newReplica(t)
	r.expect(r.ann, post(`"side":"sell","price":"10","size":"1"`), 200)
	r.expect(r.ann, post(`"side":"sell"`), 400)
	r.expect(r.ann, "GET /accounts/NONE", 404)
	got := ""
	r.g.EachCount(func(method string, status int, answers int64, _ time.Duration) {
		if answers > 0 {
			got += fmt.Sprintf("%s %d: %d. ", method, status, answers)
		}
	})
	if got != "GET 404: 1. POST 200: 1. POST 400: 1. " {
		t.Error(got)
	}
}

// A loop that follows CB-BEFORE until the header is missing must end.
func TestAnEmptyPollAdvancesItsCursorOnce(t *testing.T) {
	r := withFees(t)
	old := r.send(r.bob, "GET /transfers").header.Get("CB-BEFORE")
	for range 2000 {
		r.apply(book.Command{Kind: book.Tick})
	}
	next := r.expect(r.bob, "GET /transfers?before="+old, 200, "[]").header.Get("CB-BEFORE")
	again := r.expect(r.bob, "GET /transfers?before="+next, 200, "[]").header.Get("CB-BEFORE")
	r.propose(book.Transfer{ID: "later", Participant: "BOB", Currency: "USD", Amount: "7"})
	if got := r.send(r.bob, "GET /transfers?before="+next).column("amount"); got != "7" || next == old || again != "" {
		t.Errorf("the cursors %q, %q and %q bring %q", old, next, again, got)
	}
}
