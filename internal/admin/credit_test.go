package admin

import (
	"fmt"
	"strings"
	"testing"

	"exchange/book"
)

// marketWithADebt returns a market of a cluster version in which MAKER has bought 10 ABC from
// SELLER for 9,000 USD on credit. SAVER has deposited 10,000 USD.
func marketWithADebt(t *testing.T, version byte) *oneMarket {
	r := emptyMarket(version)
	r.apply(book.Command{Kind: book.ListInstrument, ClientID: book.MakeClientID("ABC"), Price: 100, Qty: 1},
		book.Command{Kind: book.SystemEvent, Code: 'S'}, book.Command{Kind: book.SystemEvent, Code: 'Q'})
	for _, name := range []string{"MAKER", "SELLER", "SAVER"} {
		r.apply(book.Command{Kind: book.AddParticipant, ClientID: book.MakeClientID(name)},
			book.Command{Kind: book.AddSession, ClientID: book.MakeClientID(name + ">EXCHANGE"),
				OrigID: book.MakeClientID(name), Protocol: book.FIX})
	}
	expectAnswers(t, r, [][2]string{
		{"participant/change?name=MAKER&without_cover=true", "1 change made"},
		{"deposit?participant=SAVER&currency=USD&amount=10000&transfer_id=saved", "SAVER has 10000 USD"},
		{"deposit?participant=SELLER&currency=ABC&amount=10&transfer_id=shares", "SELLER has 10 ABC"},
	})
	for i, side := range []book.Side{book.Buy, book.Sell} {
		session := uint16(1 + i)
		r.apply(book.Command{Kind: book.Logon, Session: session, InSeq: 1, Seconds: 30, Protocol: book.FIX})
		r.apply(book.Command{Kind: book.Enter, Session: session, Epoch: r.Session(session).Epoch, InSeq: 2,
			Instrument: 1, Side: side, Type: book.Limit, Price: 90_000, Qty: 10, ClientID: book.MakeClientID("a")})
	}
	return r
}

func upgrade(r *oneMarket) {
	r.apply(book.Command{Kind: book.RaiseBehaviour, Code: book.EquityVersion})
}

const (
	payment       = "deposit?participant=MAKER&currency=USD&amount=9000&transfer_id=paid"
	takeMoney     = "withdraw?participant=MAKER&currency=USD&amount=9000&transfer_id=money"
	takeShares    = "withdraw?participant=MAKER&currency=ABC&amount=10&transfer_id=delivered"
	nameTheDebt   = "transfer?from=MAKER&to=UNFUNDED&currency=USD&amount=9000&transfer_id=owes"
	nameTheShares = "transfer?from=UNFUNDED&to=MAKER&currency=ABC&amount=10&transfer_id=owns"
	mayOwe        = "MAKER may be the participant that owes the 9000 USD in UNFUNDED"
)

func TestAPaymentSettlesADebt(t *testing.T) {
	r := marketWithADebt(t, book.EquityVersion)
	expectAnswers(t, r, [][2]string{
		{"balances", "MAKER ABC 10 0 10 MAKER USD -9000 0 -9000"},
		{"balances", "USD 10000 10000 0 9000 on credit: MAKER warning: 9000 USD of the balances are not backed"},
		{takeShares + "&yes=true", "MAKER owes 9000 USD"},
		{"transfer?from=MAKER&to=SAVER&currency=ABC&amount=1&transfer_id=moved", "MAKER owes 9000 USD"},
		{"end-funds?participant=MAKER", "collect what it owes"},
		{payment + "&dry_run=true", "MAKER would have 0 USD"},
		{payment, "MAKER has 0 USD, of which 0 are available MAKER goes on trading on credit"},
		{takeMoney + "&yes=true", "MAKER has 0 USD available"},
		{takeShares, "MAKER has 0 ABC"},
	})
	if left := Unbacked(r.Market, r.Config()); len(left) > 0 {
		t.Errorf("all is paid, but %v is not backed", left)
	}
}

func TestARemovedFirmKeepsItsDebt(t *testing.T) {
	expectAnswers(t, marketWithADebt(t, book.EquityVersion), [][2]string{
		{"participant/remove?name=MAKER&yes=true", "-9000 USD"},
		{"participant/add?name=MAKER", "still has balances"},
		{"balances?participant=MAKER", "MAKER USD -9000"},
		{takeShares, "MAKER owes 9000 USD"},
		{payment, "MAKER has 0 USD"},
		{takeShares, "MAKER has 0 ABC"},
		{"participant/add?name=MAKER", "1 change made"},
	})
}

func TestADepositSaysThatItEndsUnusedCredit(t *testing.T) {
	expectAnswers(t, marketWithADebt(t, book.EquityVersion), [][2]string{
		{"participant/add?name=DRILL&without_cover=true", "1 change made"},
		{"deposit?participant=DRILL&currency=USD&amount=1&transfer_id=play", "this ends the credit of DRILL"},
	})
}

func TestAnOperatorNamesADebtFromBeforeTheUpgrade(t *testing.T) {
	r := marketWithADebt(t, book.SafeVersion)
	expectAnswers(t, r, [][2]string{
		{payment, "under cluster version 20 a deposit pays no debt"},
		{nameTheDebt, "finish the upgrade first"},
	})
	upgrade(r)
	expectAnswers(t, r, [][2]string{
		{"balances", namingStep},
		{payment, "MAKER goes on trading on credit"},
		{takeMoney, mayOwe},
		{"transfer?from=MAKER&to=SAVER&currency=USD&amount=1&transfer_id=moved", mayOwe},
		{"withdraw?participant=SAVER&currency=USD&amount=1&transfer_id=own", "SAVER has 9999 USD"},
		{"transfer?from=MAKER&to=UNFUNDED&currency=USD&amount=9001&transfer_id=typo", "would be 1, not 0"},
		{nameTheDebt + "&dry_run=true", "MAKER would have 0 USD"},
		{nameTheDebt, "MAKER has 0 USD"},
		{nameTheDebt, "already, and not again"},
		{nameTheShares, "MAKER has 10 ABC"},
		{takeShares, "MAKER has 0 ABC"},
		{"balances", "USD 18999 18999 0 0"},
	})
}

func TestNoStepBeforeThePaymentHidesAnOldDebt(t *testing.T) {
	for name, steps := range map[string]struct{ before, after []string }{
		"paid under version 20": {before: []string{payment + "&yes=true"}},
		"credit ended":          {before: []string{"participant/change?name=MAKER&without_cover=false"}},
		"funds ended":           {after: []string{"end-funds?participant=MAKER"}},
		"added again":           {after: []string{"participant/remove?name=MAKER&yes=true", "participant/add?name=MAKER"}},
	} {
		t.Run(name, func(t *testing.T) {
			r := marketWithADebt(t, book.SafeVersion)
			for _, request := range steps.before {
				printed(t, r, request)
			}
			upgrade(r)
			for _, request := range steps.after {
				printed(t, r, request)
			}
			expectAnswers(t, r, [][2]string{{payment, "MAKER has 9000 USD"}, {takeMoney, mayOwe}})
		})
	}
}

func TestAPaymentOnTheOperatorsOwnParticipantSettlesAnOldDebt(t *testing.T) {
	r := marketWithADebt(t, book.SafeVersion)
	expectAnswers(t, r, [][2]string{
		{"participant/add?name=PAID", "1 change made"},
		{"deposit?participant=PAID&currency=USD&amount=9000&transfer_id=paid", "PAID has 9000 USD"},
	})
	upgrade(r)
	expectAnswers(t, r, [][2]string{
		{"transfer?from=PAID&to=UNFUNDED&currency=USD&amount=9000&transfer_id=owes", "PAID has 0 USD"},
		{"balances", "USD 19000 19000 0 0"},
		{"participant/add?name=UNFUNDED", "1 change made"},
		{nameTheShares, "can mean a participant"},
	})
}

func TestAChangeOfAnOldTradeNamesTheTransfersThatFollow(t *testing.T) {
	const follow = "exchange admin transfer --id trade-1-1 MAKER UNFUNDED ABC 10; " +
		"exchange admin transfer --id trade-1-2 UNFUNDED MAKER USD 9000)"
	r := marketWithADebt(t, book.SafeVersion)
	upgrade(r)
	if got := printed(t, r, "trade/cancel?match=1&dry_run=true"); strings.Contains(got, "--yes") {
		t.Errorf("MAKER has no balances yet, but: %s", got)
	}
	expectAnswers(t, r, [][2]string{
		{nameTheDebt, "MAKER has -9000 USD"},
		{nameTheShares, "MAKER has 10 ABC"},
		{"trade/correct?match=1&qty=6", "--id trade-1-2 UNFUNDED MAKER USD 3600)"},
		{"trade/cancel?match=1", "nothing was changed, because this changes UNFUNDED"},
		{"trade/cancel?match=1&yes=true", follow},
		{"trade/cancel?match=1", follow},
		{"transfer?from=MAKER&to=UNFUNDED&currency=ABC&amount=10&transfer_id=trade-1-1", "MAKER has 0 ABC"},
		{"transfer?from=UNFUNDED&to=MAKER&currency=USD&amount=9000&transfer_id=trade-1-2", "MAKER has 0 USD"},
		{"balances", "ABC 10 10 0 0 USD 10000 10000 0 0"},
	})
}

// enter enters a limit order for 10 units, as a session's message with the number inSeq.
func enter(r *oneMarket, session uint16, inSeq uint64, instrument uint16, side book.Side, price int64) {
	r.apply(book.Command{Kind: book.Enter, Session: session, Epoch: r.Session(session).Epoch, InSeq: inSeq,
		Instrument: instrument, Side: side, Type: book.Limit, Price: price, Qty: 10,
		ClientID: book.MakeClientID(fmt.Sprint("o", inSeq))})
}

func TestAPositiveNetAmountHidesNoOldDebt(t *testing.T) {
	r := marketWithADebt(t, book.SafeVersion)
	printed(t, r, "deposit?participant=SELLER&currency=USD&amount=100&transfer_id=more")
	enter(r, 2, 3, 1, book.Buy, 91_000)
	enter(r, 1, 3, 1, book.Sell, 91_000)
	upgrade(r)
	expectAnswers(t, r, [][2]string{
		{payment, "MAKER goes on trading on credit"},
		{takeMoney, "hidden in the net 100 USD of UNFUNDED"},
		{"withdraw?participant=SAVER&currency=USD&amount=1&transfer_id=own", "SAVER has 9999 USD"},
	})
}

func TestAFirmWhoseOrdersOutliveItsCreditCanPay(t *testing.T) {
	r := marketWithADebt(t, book.EquityVersion)
	printed(t, r, "instrument/add?symbol=EUR/CHF&tick=0.01&lot=1")
	enter(r, 1, 3, 2, book.Buy, 100)
	expectAnswers(t, r, [][2]string{
		{"participant/change?name=MAKER&without_cover=false", "1 change made"},
		{payment, "MAKER has 0 USD"},
		{"balances?participant=MAKER", "credit ended, and pre-funded after a deposit without open orders: MAKER"},
	})
}

func TestADebtInARemovedInstrumentIsNamed(t *testing.T) {
	r := marketWithADebt(t, book.SafeVersion)
	upgrade(r)
	expectAnswers(t, r, [][2]string{
		{"instrument/remove?symbol=ABC&yes=true", "1 change made"},
		{nameTheShares, "MAKER has 10 ABC"},
	})
}

func TestOnlyADebtInAKeptCurrencyCanBeNamed(t *testing.T) {
	r := marketWithADebt(t, book.EquityVersion)
	fee, _ := book.ParseAmount("10")
	for currency, want := range map[string]string{"USD": namingStep, "CHF": "fees that you bill yourself"} {
		got := unbackedWarning(r.Market, book.Supply{Currency: currency, Unfunded: book.Amount{}.Sub(fee)})
		if !strings.HasSuffix(got, want) {
			t.Errorf("%s; want %q", got, want)
		}
	}
}

func TestTheRankingHasFirmsOnCreditAndWarnsOfDebts(t *testing.T) {
	expectAnswers(t, marketWithADebt(t, book.EquityVersion), [][2]string{
		{"balances?value_in=USD", "3 MAKER"},
		{"balances?value_in=USD", "on credit: MAKER warning: 9000 USD of the balances are not backed"},
	})
}
