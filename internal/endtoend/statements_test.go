//go:build long

package endtoend

import (
	"net/url"
	"strconv"
	"testing"

	"exchange/internal/admin"
	"exchange/internal/client/rest"
)

// Two firms make more fills and rows than the market keeps in memory, on two days.
func TestListsReachBeyondTheMemory(t *testing.T) {
	const orders, parts = 70, 1000
	market := writeMarket(t, `[[firms]]
name = 'ANN'
funds = { USD = 10_000_000 }
[[firms]]
name = 'BOB'
funds = { ABC = 10_000_000 }`)
	dir, f, _ := startMarket(t, "--market", market, "--replicas", "1")
	ann := rest.New(rest.KeyOf(f.APIKeys[0]), "http://"+f.Replicas[0].HTTP)
	bob := rest.New(rest.KeyOf(f.APIKeys[1]), "http://"+f.Replicas[0].HTTP)
	order := func(c *rest.Client, side string, size int, floor string) rest.Order {
		o, err := c.Create(t.Context(), rest.NewOrder{ProductID: "ABC-USD", Side: side, Price: "10", Size: strconv.Itoa(size), MaxFloor: floor})
		if err != nil {
			t.Fatal(err)
		}
		return o
	}
	var first rest.Order
	for i := range orders * parts / 50 {
		order(bob, "sell", 50, "1")
		if bought := order(ann, "buy", 50, ""); i == 0 {
			first = bought
			succeeds(t, "", "admin", "trade", "cancel", "2", "--dir", dir)
			succeeds(t, "", "admin", "new-day", "--id", freshID(), "--dir", dir)
		}
	}
	fills, err := ann.Fills(t.Context(), nil)
	if err != nil || len(fills) != orders*parts-1 || fills[len(fills)-1].TradeID != 1 || fills[len(fills)-2].TradeID != 3 {
		t.Fatalf("ANN has %d fills: %v", len(fills), err)
	}
	if own, err := ann.Fills(t.Context(), url.Values{"order_id": {first.ID}}); err != nil || len(own) != 49 {
		t.Errorf("her first order has %d fills: %v", len(own), err)
	}
	rows, args := 0, []string{"admin", "ledger", "ANN", "--currency", "ABC", "--limit", "1000", "--json", "--dir", dir}
	page := admin.LedgerPage{More: true}
	for after := []string(nil); page.More; after = []string{"--after", page.Rows[len(page.Rows)-1].ID} {
		page = decoded[admin.LedgerPage](t, succeeds(t, "", append(args, after...)...))
		rows += len(page.Rows)
	}
	if rows != orders*parts+1 || page.Missing != "" {
		t.Errorf("her ledger has %d rows of ABC: %s", rows, page.Missing)
	}
	transfers := func(flags ...string) admin.Transfers {
		return decoded[admin.Transfers](t, succeeds(t, "", append([]string{"admin", "transfers", "--json", "--dir", dir}, flags...)...))
	}
	newest := transfers("--limit", "1")
	older := transfers("--after", newest.Transfers[0].Row)
	// The two firms have one deposit each, and the visitor has two.
	if !newest.More || older.More || len(older.Transfers) != 3 || older.Transfers[0].Row == newest.Transfers[0].Row {
		t.Errorf("the pages of transfers are %+v and %+v", newest, older)
	}
	if later := transfers("--from", first.CreatedAt.Format("2006-01-02T15:04:05.000000Z")); len(later.Transfers) != 0 {
		t.Errorf("since the first order there were the transfers %+v", later)
	}
}
