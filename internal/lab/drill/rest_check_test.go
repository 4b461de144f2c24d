package drill

import (
	"testing"

	"exchange/book"
	"exchange/internal/client/rest"
	"exchange/internal/cluster"
)

// A firm has bought 4 of 10 shares at 50.00. Each way to be told something else is found.
func TestRESTChecks(t *testing.T) {
	type counts struct{ lost, doubled, rules, balances int }
	first := restFillID{7, "a"}
	for name, c := range map[string]struct {
		spoil func(c *restRecord, accounts []rest.Account)
		want  counts
	}{
		"nothing":        {func(*restRecord, []rest.Account) {}, counts{}},
		"a second order": {func(c *restRecord, _ []rest.Account) { c.listed["b"] = true }, counts{doubled: 1}},
		"a lost order":   {func(c *restRecord, _ []rest.Account) { clear(c.listed) }, counts{lost: 1}},
		"a lost fill":    {func(c *restRecord, _ []rest.Account) { clear(c.fills) }, counts{balances: 2}},
		"a wrong hold":   {func(_ *restRecord, a []rest.Account) { a[0].Hold = "0" }, counts{balances: 1}},
		"a cent more":    {func(_ *restRecord, a []rest.Account) { a[0].Balance += ".01" }, counts{balances: 1}},
		"too many fills": {func(c *restRecord, _ []rest.Account) {
			c.fills[restFillID{8, "a"}], c.fills[restFillID{9, "a"}] = c.fills[first], c.fills[first]
		}, counts{doubled: 1, balances: 2}},
		"a fill above the limit": {func(c *restRecord, _ []rest.Account) {
			c.acknowledged["a"] = operation{order: asked{symbol: "ABC", side: book.Buy, qty: 10, price: loadMid - loadTick}}
		}, counts{rules: 1}},
	} {
		record := newRESTRecord("REST1")
		record.acknowledged["a"] = operation{order: asked{symbol: "ABC", side: book.Buy, qty: 10, price: loadMid}}
		record.listed["a"] = true
		record.fills[first] = rest.Fill{TradeID: 7, OrderID: "a", ProductID: "ABC-USD", Side: "buy", Price: "50.00", Size: "4"}
		accounts := []rest.Account{
			{Currency: "USD", Balance: "999999999800", Hold: "300", Available: "999999999500"},
			{Currency: "ABC", Balance: "1000000000004", Hold: "0", Available: "1000000000004"},
		}
		for _, symbol := range cluster.ActiveSymbols[1:] {
			accounts = append(accounts, rest.Account{Currency: symbol, Balance: restDeposit, Hold: "0", Available: restDeposit})
		}
		c.spoil(&record, accounts)
		record.compareBalances(accounts, []rest.Order{
			{NewOrder: rest.NewOrder{ProductID: "ABC-USD", Side: "buy", Price: "50.00", Size: "10"}, FilledSize: "4"}})
		var r Report
		record.judge(&r, t.Logf)
		got := counts{r.Lost, r.Doubled, r.RuleFaults, r.BalanceFaults}
		if got != c.want || r.Safe() != (got == counts{}) || len(r.fills) != len(record.fills) {
			t.Errorf("%s: %+v, want %+v; safe: %t; %d fills for the feed", name, got, c.want, r.Safe(), len(r.fills))
		}
	}
}
