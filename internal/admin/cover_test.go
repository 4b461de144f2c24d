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

// creditMarket returns a market in which USD is kept in balances, while FIRM bids for SAP in GBP
// without a deposit.
func creditMarket(t *testing.T) Replica {
	r := openMarket()
	printed(t, r, "participant/add?name=ANN")
	printed(t, r, "instrument/add?symbol=SAP&tick=0.01&quote=GBP")
	printed(t, r, "deposit?participant=ANN&currency=USD&amount=1&transfer_id=a")
	r.apply(book.Command{Kind: book.Logon, Session: 1, InSeq: 1, Seconds: 30, Protocol: book.FIX})
	r.apply(book.Command{Kind: book.Enter, Session: 1, Epoch: r.Session(1).Epoch, InSeq: 2, Instrument: 2,
		Type: book.Limit, Price: 1000, Qty: 10, ClientID: book.ClientID{'a'}})
	return r
}

func TestAListingThatEndsOrdersNeedsAYes(t *testing.T) {
	const link = "instrument/add?symbol=GBP-USD&tick=0.01"
	expectAnswers(t, creditMarket(t), [][2]string{
		{"instrument/add?symbol=BTC-USD&tick=0.01", "1 change made"},
		{link + "&dry_run=true", "needs --yes: 1 order would end"},
		{link, "1 order would end"},
		{link + "&yes=true", "ends 1 order"},
	})
	// Neither of the new instruments links GBP to USD alone.
	expectAnswers(t, creditMarket(t), [][2]string{{`apply?dry_run=true&file=instruments=[` +
		`{symbol="ABC",tick="0.01"},{symbol="SAP",tick="0.01",quote="GBP"},` +
		`{symbol="EUR-GBP",tick="0.01"},{symbol="EUR-USD",tick="0.01"}]`, "1 order would end"}})
}

func TestApplyRefusesAPairWithoutCurrenciesWhereBalancesAreKept(t *testing.T) {
	const apply = `apply?dry_run=true&file=instruments=[{symbol="ABC",tick="0.01"},` +
		`{symbol="ADA-BNB",tick="0.01"`
	expectAnswers(t, openMarket(), [][2]string{
		{apply + "}]", "dry run:"},
		{"deposit?participant=FIRM&currency=USD&amount=1&transfer_id=a", "FIRM has 1 USD"},
		{apply + "}]", "--base ADA --quote BNB"},
		{apply + `,base="ADA",quote="BNB"}]`, "dry run:"},
	})
}

func TestATransferThatEndsTradingOnCreditNeedsAYes(t *testing.T) {
	const rebate = "transfer?from=HOUSE&to=ANN&currency=USD&amount=0.01&transfer_id="
	r := openMarket()
	printed(t, r, "participant/add?name=ANN")
	printed(t, r, "participant/add?name=HOUSE")
	printed(t, r, "instrument/change?symbol=ABC&taker_fee=1%&fees_to=HOUSE")
	r.apply(book.Command{Kind: book.Logon, Session: 1, InSeq: 1, Seconds: 30, Protocol: book.FIX})
	for i, side := range []book.Side{book.Buy, book.Sell} {
		r.apply(book.Command{Kind: book.Enter, Session: 1, Epoch: r.Session(1).Epoch, InSeq: uint64(2 + i),
			Instrument: 1, Side: side, Type: book.Limit, Price: 1000, Qty: 10, ClientID: book.ClientID{'a' + byte(i)}})
	}
	expectAnswers(t, r, [][2]string{
		{rebate + "a", "nobody has deposited USD"},
		{rebate + "a&yes=true", "ANN has 0.01 USD"},
		{rebate + "b", "ANN has 0.02 USD"},
		{"transfer?from=ANN&to=HOUSE&currency=USD&amount=0.02&transfer_id=c", "ANN has 0 USD"},
		{"end-funds?participant=ANN", "ANN"},
	})
	if book.AccountsOf(r.Market).NeedsCover() {
		t.Error("fees alone keep USD in balances")
	}
	expectAnswers(t, r, [][2]string{
		{"deposit?participant=HOUSE&currency=USD&amount=1&transfer_id=d", "HOUSE has"},
		{"participant/change?name=ANN&without_cover=true", "1 change made"},
		{rebate + "e", "ANN trades on credit"},
		{rebate + "e&yes=true", "ANN has 0.01 USD"},
		{rebate + "f", "ANN has 0.02 USD"},
	})
}
