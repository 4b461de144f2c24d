package web

import (
	"fmt"
	"testing"

	"exchange/book"
	"exchange/internal/apikey"
	"exchange/internal/client/rest"
)

// useExactPages replaces BOB's key by one with exact pages.
func (r *replica) useExactPages() {
	c := apikey.New("BOB")
	record := c.Record(true, 0)
	record.Settings = apikey.Settings{Hash: c.Hash, Trade: true, ExactPages: true}.Text()
	r.propose(record)
	r.bob = rest.KeyOf(c)
}

// expectExactPages reads a list in each direction, for as long as a page has exactly limit items.
func (r *replica) expectExactPages(t *testing.T, list, beforeAll string, limit, all int) {
	t.Helper()
	list, since := fmt.Sprint("GET ", list, "limit=", limit), "&start_date="+timeText(0)
	for _, way := range []struct{ filter, first, cursor string }{
		{"", "", "after"}, {since, "", "after"}, {since, "&after=older-", "after"},
		{"&end_date=2030-01-01", "", "after"}, {"", beforeAll, "before"},
	} {
		for i, as := range []client{jsonClient, stockCCXT} {
			got := r.readList(list+way.filter, way.first, func(a answer, items []any) ([]any, string) {
				if len(items) != limit {
					return items[:min(len(items), limit)], ""
				}
				return items, "&" + way.cursor + "=" + a.header.Get("CB-"+way.cursor)
			}, as)
			got.expect(t, fmt.Sprint(list, way, ", client ", i), all, false)
		}
	}
}

func TestEveryListHasExactPages(t *testing.T) {
	r := withFees(t)
	r.useExactPages()
	for i := range 4 {
		r.sweep(3)
		r.expect(r.bob, post(`"side":"buy","price":"9","size":"1"`), 200)
		r.propose(book.Transfer{ID: fmt.Sprint("more-", i), Participant: "BOB", Currency: "USD", Amount: "1"})
	}
	for _, limit := range []int{2, 4} {
		r.expectExactPages(t, "/fills?", "&before=0", limit, 12)
		r.expectExactPages(t, "/fills?order_id="+idOf(2)+"&", "&before=0", limit, 3)
		r.expectExactPages(t, "/orders?", "&before="+idOf(1), limit, 4)
		r.expectExactPages(t, "/orders?status=all&", "&before="+idOf(1), limit, 8)
		r.expectExactPages(t, "/transfers?", "&before=2026-01-01", limit, 5)
		r.expectExactPages(t, "/accounts/USD/ledger?", "&before=2026-01-01", limit, 5+2*12)
	}
	r.readList("GET /fills?limit=4", "", byLastID).expect(t, "by the last id", 12, false)
	for _, backward := range []pager{byLastID, byEndDate} {
		r.readList("GET /fills?limit=4&start_date=2026-01-01", "", backward).last.expect(t, "a range", 400, "paging backward")
	}
}

func TestAnExactPageMayEndBetweenTheFillsOfOneTrade(t *testing.T) {
	r := newReplica(t)
	r.useExactPages()
	r.apply(book.Command{Kind: book.SetPhase, Instrument: 1, Code: byte(book.PhaseIntradayCall)})
	for range 3 {
		r.expect(r.bob, post(`"side":"sell","price":"10","size":"1"`), 200)
		r.expect(r.bob, post(`"side":"buy","price":"10","size":"1"`), 200)
	}
	r.apply(book.Command{Kind: book.SetPhase, Instrument: 1, Code: byte(book.PhaseContinuous)})
	for limit := 1; limit <= 3; limit++ {
		r.expectExactPages(t, "/fills?", "&before=0", limit, 6)
	}
	if back := r.send(r.bob, "GET /fills?after=2-1").header.Get("CB-BEFORE"); back != "2-0" {
		t.Errorf("the cursor %s does not lead back to the other fill of trade 2", back)
	}
	r.expect(r.bob, "GET /fills?after=2-2", 400, "must be values of the headers")
}
