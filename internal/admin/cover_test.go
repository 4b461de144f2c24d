package admin

import (
	"testing"

	"exchange/book"
)

// marketWithABid returns a market in which FIRM has an open order, but no deposit.
func marketWithABid(t *testing.T) Replica {
	r := openMarket()
	printed(t, r, "participant/add?name=ANN")
	r.apply(book.Command{Kind: book.Logon, Session: 1, InSeq: 1, Seconds: 30, Protocol: book.FIX})
	r.apply(book.Command{Kind: book.Enter, Session: 1, Epoch: r.Session(1).Epoch, InSeq: 2, Instrument: 1,
		Type: book.Limit, Price: 1000, Qty: 10, ClientID: book.ClientID{'a'}})
	return r
}

func TestEndingOrdersWithoutCoverNeedsAYes(t *testing.T) {
	for request, done := range map[string]string{
		"deposit?participant=ANN&currency=USD&amount=1&transfer_id=a": "ANN has 1 USD",
		"require-cover?state=on": "buying power is required",
	} {
		expectAnswers(t, marketWithABid(t), [][2]string{
			{request, "1 order of participants without a deposit would end"},
			{request + "&yes=true", done},
		})
	}
}

func TestCoverCannotBeTurnedOffForCurrenciesInBalances(t *testing.T) {
	expectAnswers(t, openMarket(), [][2]string{
		{"require-cover?state=on", "buying power is required:"},
		{"require-cover?state=off", "only where a currency is kept in balances"},
		{"deposit?participant=FIRM&currency=USD&amount=1&transfer_id=a", "FIRM has 1 USD"},
		{"require-cover?state=off", "kept in balances; " + exemptionStep},
		{"instrument/add?symbol=SAP&tick=0.01&quote=EUR", "1 change made"},
		{"require-cover?state=off", "only where a currency is kept in balances"},
	})
}

func TestNoBalanceMovesInAGuessedCurrency(t *testing.T) {
	r := openMarket()
	r.apply(book.Command{Kind: book.ListInstrument, ClientID: book.MakeClientID("ADA-BNB"), Price: 100, Qty: 1})
	r.apply(book.Command{Kind: book.ListInstrument, ClientID: book.MakeClientID("BRK-B"), Price: 100, Qty: 1})
	const deposit = "deposit?participant=FIRM&currency=ABC&amount=1&transfer_id=a"
	expectAnswers(t, r, [][2]string{
		{deposit + "&yes=true", "--base ADA --quote BNB"},
		{"instrument/remove?symbol=ADA-BNB", "1 change made"},
		{"instrument/add?symbol=ADA-BNB&tick=0.01&base=ADA&quote=BNB", "1 change made"},
		{deposit, "FIRM has 1 ABC"},
	})
}
