package week

import (
	"strings"
	"testing"
)

// agreedBooks has a sale of 10 at 10.01 to a taker, on the day after two deposits.
func agreedBooks() *books {
	b := &books{currency: "USD", moved: []movement{{"", "BETA", "USD", 200_0000}, {"", "GAMMA", "ABC", 10_0000}},
		trades: []csvRow{{"event": "trade", "trade_id": "1", "aggressor": "buy", "symbol": "ABC", "quantity": "10",
			"value":           "100.10",
			"buy_participant": "BETA", "sell_participant": "GAMMA"}},
		shown: map[account]int64{{"BETA", "USD"}: 99_6497, {"BETA", "ABC"}: 10_0000, {"GAMMA", "USD"}: 99_9999,
			{house, "USD"}: 3504}}
	for row := range strings.SplitSeq("D1 1 BETA USD 200 200,D1 2 GAMMA ABC 10 10,D2 - BETA USD 0 200,D2 - GAMMA ABC 0 10,"+
		"D2 3 GAMMA ABC -10 0,D2 4 BETA ABC 10 10,D2 5 BETA USD -100.1 99.9,D2 6 GAMMA USD 100.1 100.1,D2 7 BETA USD -0.2503 99.6497,"+
		"D2 8 HOUSE USD 0.2503 0.2503,D2 9 GAMMA USD -0.1001 99.9999,D2 10 HOUSE USD 0.1001 0.3504", ",") {
		f := strings.Fields(row)
		b.ledger = append(b.ledger, csvRow{"feed_session": f[0], "id": f[1], "participant": f[2], "currency": f[3],
			"amount":  f[4],
			"balance": f[5], "kind": map[string]string{"-": "opening"}[f[1]]})
	}
	return b
}

func TestTheJudgeOfMoneyFindsEachFault(t *testing.T) {
	if findings := agreedBooks().judge(); len(findings) > 0 {
		t.Fatal(findings)
	}
	for want, spoil := range map[string]func(*books){
		"the ledger gives 0.2503":   func(b *books) { b.ledger = b.ledger[:len(b.ledger)-1] },
		"the rows up to it give":    func(b *books) { b.ledger[6]["amount"] = "-100" },
		"lacks the opening balance": func(b *books) { b.ledger = append(b.ledger[:2], b.ledger[3:]...) },
		"and fees give 99.7999":     func(b *books) { b.trades[0]["aggressor"] = "sell" },
	} {
		b := agreedBooks()
		spoil(b)
		if !strings.Contains(strings.Join(b.judge(), "\n"), want) {
			t.Errorf("no finding has %q: %q", want, b.judge())
		}
	}
}
