package web

import (
	"fmt"
	"strings"
	"testing"

	"exchange/book"
)

// withFees has fees of 0.1 % and 0.25 % in ABC, ANN with 100 ABC, and BOB with 1,002.50 USD.
func withFees(t *testing.T) *replica {
	r := newReplica(t)
	r.addKey("HOUSE", false, 0)
	r.propose(book.InstrumentFees{Name: "ABC", FeeRates: book.FeeRates{Maker: 1000, Taker: 2500}, FeesTo: "HOUSE",
		MarketCurrency: "USD"})
	r.propose(book.Transfer{ID: "in-1", Participant: "ANN", Currency: "ABC", Amount: "100"})
	r.propose(book.Transfer{ID: "in-2", Participant: "BOB", Currency: "USD", Amount: "1002.5"})
	return r
}

// column joins a key of all objects in a list.
func (a answer) column(key string) string {
	var values []string
	for _, item := range a.value.([]any) {
		values = append(values, fmt.Sprint(item.(map[string]any)[key]))
	}
	return strings.Join(values, " ")
}

func TestFeesAndTheLedger(t *testing.T) {
	r := withFees(t)
	r.propose(book.ParticipantTerms{Name: "ANN",
		AccountTerms: book.AccountTerms{FeeRates: book.FeeRates{Maker: -200}, OwnMaker: true}})
	r.expect(r.ann, "GET /fees", 200, `{"maker_fee_rate":"0","taker_fee_rate":"0.0025"}`)
	r.expect(r.ann, "GET /fees?product_id=ABC-USD", 200, `{"maker_fee_rate":"-0.0002","taker_fee_rate":"0.0025"}`)
	r.expect(r.bob, "GET /fees?product_id=BTC-EUR", 200, `{"maker_fee_rate":"0","taker_fee_rate":"0"}`)
	r.expect(r.ann, post(`"side":"sell","price":"10","size":"100"`), 200)
	r.expect(r.bob, post(`"side":"buy","type":"market","funds":"1002.5"`), 200, `"filled_size":"100"`,
		`"fill_fees":"2.5"`, `"done_reason":"filled"`)
	r.expect(r.ann, "GET /fills", 200, `"fee":"-0.2"`)
	r.propose(book.TradeCancel{Match: 1, Qty: 40})
	r.propose(book.Transfer{ID: "out", Participant: "BOB", Currency: "USD", Amount: "1", Withdraw: true})
	r.propose(book.Transfer{ID: "gift", Participant: "BOB", To: "ANN", Currency: "USD", Amount: "0.5", Withdraw: true})
	r.expect(r.bob, "GET /orders?status=done", 200, `"fill_fees":"1"`)
	for _, c := range []struct{ request, key, want string }{
		{"/accounts/USD/ledger", "amount", "-0.5 -1 -1 -400 1000 2.5 -2.5 -1000 1002.5"},
		{"/accounts/USD/ledger?limit=2", "balance", "600 600.5"},
		{"/accounts/ABC/ledger", "kind", "trade trade cancel trade"},
		{"/transfers", "type", "internal_withdraw withdraw deposit"},
		{"/accounts/USD/transfers?type=withdraw", "amount", "1"},
		{"/accounts/ABC/transfers", "id", ""},
		{"/transfers?end_date=2020-01-01", "id", ""},
	} {
		if got := r.expect(r.bob, "GET "+c.request, 200).column(c.key); got != c.want {
			t.Errorf("%s has the %s %q, want %q", c.request, c.key, got, c.want)
		}
	}
	if got := r.expect(r.ann, "GET /accounts/USD/ledger",
		200).column("type"); got != "transfer rebate match match rebate rebate match" {
		t.Errorf("the seller's types are %s", got)
	}
	first := r.expect(r.bob, "GET /accounts/USD/ledger?limit=6", 200)
	rest := r.expect(r.bob, "GET /accounts/USD/ledger?after="+first.header.Get("CB-AFTER"), 200)
	back := r.expect(r.bob, "GET /accounts/USD/ledger?limit=2&before="+rest.header.Get("CB-BEFORE"), 200)
	if rest.column("amount") != "-2.5 -1000 1002.5" || back.column("amount") != "1000 2.5" {
		t.Errorf("the pages have %s, and %s", rest.column("amount"), back.column("amount"))
	}
	r.expect(r.bob, "GET /accounts/NONE/ledger", 404)
	r.expect(r.bob, "GET /transfers?type=wire", 400, "type must be")
}

func TestOrdersForAnAmountAreNotCutInSilence(t *testing.T) {
	r := withFees(t)
	r.expect(r.bob, post(`"side":"buy","price":"9.5","size":"105"`), 200)
	r.expect(r.ann, post(`"side":"sell","type":"market","funds":"1000"`), 200, `"filled_size":"100"`,
		`"executed_value":"950"`)

	r = newReplica(t)
	r.expect(r.ann, post(`"side":"sell","price":"0.01","size":"4294967296"`), 400, "largest order, which is 4294967295")
	r.expect(r.ann, post(`"side":"sell","price":"0.01","size":"4000000000"`), 200)
	r.expect(r.bob, post(`"side":"buy","type":"market","funds":"50000000"`), 400, "largest order, which is 4294967295")
}

func TestUnitsAboveOne(t *testing.T) {
	r := newReplica(t)
	r.propose(book.InstrumentChange{InstrumentSpec: book.InstrumentSpec{Name: "SHIB-USD", Tick: 1, Lot: 1,
		Decimals: book.MakeDecimals(8, -3), MinValue: 5_00000}})
	r.propose(book.InstrumentChange{InstrumentSpec: book.InstrumentSpec{Name: "BTC-IDR", Tick: 1, Lot: 1,
		Decimals: book.MakeDecimals(-3, 0)}})
	order := func(product, terms string) string {
		return `POST /orders {"product_id":"` + product + `",` + terms + "}"
	}
	r.expect(r.ann, order("SHIB-USD", `"side":"sell","price":"0.000012","size":"90000000000"`), 200,
		`"size":"90000000000"`)
	r.expect(r.bob, order("SHIB-USD", `"side":"buy","type":"market","funds":"1000000"`), 200,
		`"filled_size":"83333333000"`, `"executed_value":"999999.996"`, `"done_reason":"filled"`)
	r.expect(r.bob, order("SHIB-USD", `"side":"buy","type":"market","funds":"33.33333333"`), 200,
		`"filled_size":"2777000"`, `"executed_value":"33.324"`, `"done_reason":"filled"`)
	r.expect(r.bob, order("SHIB-USD", `"side":"buy","type":"market","funds":"11.99999999"`), 200,
		`"filled_size":"999000"`)
	r.expect(r.bob, order("SHIB-USD", `"side":"buy","type":"market","funds":"0.00000001"`), 400, "funds is too small")
	r.expect(r.bob, order("SHIB-USD", `"side":"buy","price":"0.000012","size":"1500"`), 400, "multiple of 1000")
	r.expect(r.bob, order("SHIB-USD", `"side":"buy","price":"0.000012","size":"2000"`), 400, "min_value: 5")
	r.expect(r.ann, order("BTC-IDR", `"side":"sell","price":"2500000000","size":"2"`), 200)
	r.expect(r.bob, order("BTC-IDR", `"side":"buy","type":"market","size":"2"`), 200, `"executed_value":"5000000000"`)
}

func TestTheLedgerIsNotCutInSilence(t *testing.T) {
	r := withFees(t)
	for n := range maxPage {
		r.propose(book.Transfer{ID: fmt.Sprint(n), Participant: "BOB", Currency: "USD", Amount: "1"})
	}
	for range 3 {
		r.expect(r.ann, post(`"side":"sell","price":"10","size":"1"`), 200)
	}
	r.expect(r.bob, post(`"side":"buy","price":"10","size":"3"`), 200) // six rows in one millisecond
	const since = "start_date=2026-03-09T00:00:00.000Z"
	for request, want := range map[string]int{"/transfers?type=deposit": maxPage + 1,
		"/accounts/USD/ledger?" + since: maxPage + 7, "/accounts/USD/ledger": maxPage} {
		if got := len(r.send(r.bob, "GET "+request).value.([]any)); got != want {
			t.Errorf("%d rows of %s, want %d", got, request, want)
		}
	}
	first := r.send(r.bob, "GET /accounts/USD/ledger?limit=2&"+since, stockCCXT)
	if got := first.column("balance"); got != "1003.5 1002.5" {
		t.Errorf("the first rows since a time have the balances %s", got)
	}
	last := r.send(r.bob, "GET /accounts/USD/ledger?limit=1", stockCCXT)
	if got := last.column("type"); got != "fee match fee match fee match" {
		t.Errorf("a page ends inside a millisecond: %s", got)
	}
	r.expect(r.bob, "GET /transfers?product_id=ABC-USD", 400, "product_id")
}

func TestTheLedgerOfARemovedInstrumentStays(t *testing.T) {
	r := withFees(t)
	r.propose(book.InstrumentChange{InstrumentSpec: book.InstrumentSpec{Name: "ABC"}, Op: book.OpRemove})
	r.propose(book.Transfer{ID: "out", Participant: "ANN", Currency: "ABC", Amount: "100", Withdraw: true})
	if got := r.expect(r.ann, "GET /accounts/ABC/ledger", 200).column("amount"); got != "-100 100" {
		t.Errorf("the amounts are %s", got)
	}
}

func TestAccountsAreThoseThatTradesMove(t *testing.T) {
	r := newReplica(t)
	r.propose(book.InstrumentChange{InstrumentSpec: book.InstrumentSpec{Name: "ADA-BNB", Tick: 100, Lot: 1}})
	r.propose(book.InstrumentChange{InstrumentSpec: book.InstrumentSpec{Name: "GBP/CHF", Tick: 100, Lot: 1}})
	if got := r.expect(r.ann, "GET /accounts", 200).column("currency"); got != "ABC ADA-BNB BTC CHF EUR GBP USD" {
		t.Errorf("the accounts are %s", got)
	}
	r.propose(book.Transfer{ID: "1", Participant: "ANN", Currency: "USD", Amount: "100", MarketCurrency: "USD"})
	r.expect(r.ann, `POST /orders {"product_id":"ADA-BNB","side":"buy","price":"2","size":"10"}`, 200)
	r.expect(r.ann, "GET /accounts/USD", 200, `"hold":"20"`)
}
