package web

import (
	"fmt"
	"testing"
	"time"

	"exchange/book"
)

func TestCCXTGetsAllTransfers(t *testing.T) {
	r := withFees(t)
	for i := range 120 {
		r.propose(book.Transfer{ID: fmt.Sprint("more-", i), Participant: "BOB", Currency: "USD", Amount: "1"})
	}
	for _, target := range []string{"/transfers?type=deposit", "/accounts/USD/transfers?limit=5",
		"/accounts/USD/ledger?start_date=2026-01-01"} {
		if rows, _ := r.send(r.bob, "GET "+target, asCCXT).value.([]any); len(rows) != 121 {
			t.Errorf("%s has %d rows", target, len(rows))
		}
	}
}

// A trade and its fee have one time, so no page may end between them.
func TestCCXTPagesTheLedgerByTime(t *testing.T) {
	r := withFees(t)
	r.expect(r.ann, post(`"side":"sell","price":"10","size":"100"`), 200)
	for range 4 {
		r.expect(r.bob, post(`"side":"buy","price":"10","size":"10"`), 200)
	}
	for _, forward := range []bool{true, false} {
		found, bound := 0, map[bool]string{true: "&start_date=2026-01-01"}[forward]
		for {
			a := r.send(r.bob, "GET /accounts/USD/ledger?limit=5"+bound, asCCXT)
			rows, _ := a.value.([]any)
			if found += len(rows); len(rows) == 0 || len(rows) > 5 {
				break
			}
			if bound = "&end_date=" + timeText(millisecond(timeOfRow(rows[len(rows)-1]))-1); forward {
				bound = "&start_date=" + timeText(millisecond(timeOfRow(rows[0]))+1)
			}
		}
		if found != 9 {
			t.Errorf("forward %v: %d rows of 9", forward, found)
		}
	}
}

func timeOfRow(row any) int64 {
	ns, _ := parseTime(row.(map[string]any)["created_at"].(string))
	return ns
}

// coinbasepro-csharp pages transfers by times without a zone.
func TestTransfersBeforeAndAfterATime(t *testing.T) {
	r := withFees(t)
	r.time += int64(time.Hour)
	r.propose(book.Transfer{ID: "later", Participant: "BOB", Currency: "USD", Amount: "7"})
	last := r.expect(r.bob, "GET /transfers?limit=1", 200).column("created_at")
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
