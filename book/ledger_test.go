package book

import (
	"fmt"
	"testing"

	"exchange/book/internal/levels"
	"exchange/book/internal/state"
)

// These tests use the ledger of balances alone, without a Market.

const buyer, seller, unfunded = 1, 2, 3

// coin is an instrument with a tick size of 0.5 EUR and a lot size of 0.01 BTC.
var coin = product{units{tick: 50, lot: 1, decimals: MakeDecimals(2, 2)}, [2]string{Buy: "EUR", Sell: "BTC"}}

// fundedLedger returns a ledger in which the buyer has 100 EUR and the seller has 3 BTC. Both made
// their deposits after the trade with match number 5.
func fundedLedger(t *testing.T) *ledger {
	l := newLedger(3)
	for participant, r := range map[uint16]Transfer{
		buyer:  {ID: "a", Currency: "EUR", Amount: "100", MarketCurrency: "EUR"},
		seller: {ID: "b", Currency: "BTC", Amount: "3", MarketCurrency: "EUR"},
	} {
		if why := l.transferReason(&r, holder{number: participant}, holder{}, VenueVersion); why != NoReason {
			t.Fatal(why)
		}
		l.transfer(&r, participant, 0, 5, VenueVersion)
	}
	return &l
}

func wantLedger(t *testing.T, l *ledger, want string) {
	t.Helper()
	if got := fmt.Sprint(l.accounts[buyer].listBalances(), l.accounts[seller].listBalances(), l.listSupplies()); got != want {
		t.Errorf("the ledger has %s, want %s", got, want)
	}
}

const asDeposited = "[{EUR 100 0}] [{BTC 3 0}] [{BTC 3 0 0} {EUR 100 0 0}]"

func TestLedgerHoldsSettlesAndReverses(t *testing.T) {
	l := fundedLedger(t)
	var bid order
	bid.Kind, bid.Price, bid.Open = levels.Kind{Side: uint8(Buy)}, 41, 200
	l.accounts[buyer].hold(coin, &bid, 0, 1)
	wantLedger(t, l, "[{EUR 100 41}] [{BTC 3 0}] [{BTC 3 0 0} {EUR 100 0 0}]")
	l.accounts[buyer].hold(coin, &bid, 0, -1)

	trade := settlement{match: 6, origin: 6, parties: [2]uint16{buyer, seller}, price: 41, lots: 200}
	l.settle(coin, trade, 1, VenueVersion)
	wantLedger(t, l, "[{BTC 2 0} {EUR 59 0}] [{BTC 1 0} {EUR 41 0}] [{BTC 3 0 0} {EUR 100 0 0}]")
	old := trade
	old.match, old.origin = 5, 5
	wantEqual(t, [...]Reason{NoReason, NoReason, FundsGone, TradeBeforeFunds}, [...]Reason{l.reversalReason(coin, trade, 0, 0),
		l.reversalReason(coin, trade, 100, 200), l.reversalReason(coin, trade, 101, 200), l.reversalReason(coin, old, 41, 100)})
	l.settle(coin, trade, -1, VenueVersion)
	wantLedger(t, l, asDeposited)

	trade.parties[Sell] = unfunded
	l.settle(coin, trade, 1, VenueVersion)
	wantLedger(t, l, "[{BTC 2 0} {EUR 59 0}] [{BTC 3 0}] [{BTC 3 -2 0} {EUR 100 41 0}]")
}

func TestLedgerBooksATransferOnce(t *testing.T) {
	l := fundedLedger(t)
	again := Transfer{ID: "a", Currency: "EUR", Amount: "100"}
	l.transfer(&again, buyer, 0, 9, VenueVersion)
	wantLedger(t, l, asDeposited)
	for _, c := range []struct {
		r    Transfer
		h    holder
		want Reason
	}{
		{again, holder{number: buyer}, NoReason},
		{Transfer{ID: "a", Currency: "EUR", Amount: "101"}, holder{number: buyer}, TransferIDUsed},
		{Transfer{ID: "c", Currency: "EUR", Amount: "100.01", Withdraw: true}, holder{number: buyer}, InsufficientFunds},
		{Transfer{ID: "c", Currency: "EUR", Amount: "100", Withdraw: true}, holder{number: buyer, retired: true}, NoReason},
		{Transfer{ID: "c", Currency: "EUR", Amount: "1"}, holder{number: unfunded, hasOrders: true}, OrdersWithoutFunds},
		{Transfer{ID: "c", Currency: "EUR", Amount: "1"}, holder{}, UnknownParticipant},
	} {
		if why := l.transferReason(&c.r, c.h, holder{}, VenueVersion); why != c.want {
			t.Errorf("%+v of %+v: %q, want %q", c.r, c.h, why, c.want)
		}
	}
}

func TestLedgerChecksLimits(t *testing.T) {
	l := newLedger(2)
	a := &l.accounts[buyer]
	a.ParticipantLimits = ParticipantLimits{MaxOpenOrders: 1, MaxOpenValue: 50, MaxDayValue: 70, MaxPosition: 2, MaxOrdersPerSecond: 1}
	a.countOpen(40, 1)
	l.countTraded([2]uint16{buyer, seller}, 60)
	for c, want := range map[claim]Reason{
		{moreValue: 10, value: 10, position: 20_000}: NoReason,
		{moreOrders: 1}: AboveMaxOpenOrders,
		{moreValue: 11}: AboveMaxOpenValue,
		{value: 11}:     AboveMaxDayValue,
		{position: 200, raisesPosition: true, decimals: coin.decimals}: NoReason,
		{position: 201, raisesPosition: true, decimals: coin.decimals}: AboveMaxPosition,
	} {
		if why, _ := a.limitReason(&c); why != want {
			t.Errorf("%+v: %q, want %q", c, why, want)
		}
	}
	l.newDay()
	nextDay, _ := a.limitReason(&claim{value: 70})
	first, _ := a.countRate(second)
	sameSecond, _ := a.countRate(2*second - 1)
	nextSecond, _ := a.countRate(2 * second)
	wantEqual(t, [...]Reason{NoReason, NoReason, AboveMaxOrderRate, NoReason}, [...]Reason{nextDay, first, sameSecond, nextSecond})
}

func TestLedgerIsRestoredFromItsSection(t *testing.T) {
	l, restored := fundedLedger(t), newLedger(3)
	var written state.Codec
	written.Sections(l.fundsSection(3))
	read := state.Codec{Reading: true, Bytes: written.Bytes}
	read.Sections(restored.fundsSection(3))
	if read.Err != nil {
		t.Fatal(read.Err)
	}
	wantLedger(t, &restored, asDeposited)
	if !restored.isBooked("a") || restored.endFunds(buyer) || !restored.endFunds(seller) || restored.marketCurrency != "" {
		t.Errorf("the restored ledger has lost a transfer, or its count of participants: %+v", restored)
	}
}
