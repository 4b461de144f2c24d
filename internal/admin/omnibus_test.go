package admin

import (
	"fmt"
	"testing"

	"exchange/book"
)

func TestOmnibusChangesOnlyWithoutOpenOrders(t *testing.T) {
	const made = "1 change made"
	r := openMarket()
	expectAnswers(t, r, [][2]string{{"participant/change?name=FIRM&omnibus=true", made}})
	r.apply(book.Command{Kind: book.Logon, Session: 1, InSeq: 1},
		book.Command{Kind: book.Enter, Session: 1, Epoch: 1, InSeq: 2, ClientID: book.MakeClientID("a"), Instrument: 1, Qty: 1, Price: 1})
	expectAnswers(t, r, [][2]string{
		{"participant/change?name=FIRM&omnibus=false&dry_run=true", "cancel them first"},
		{"participant/change?name=FIRM&omnibus=false&group=BANK", "cancel them first"},
		{"participant/change?name=FIRM&without_cover=true", made},
	})
	if !book.AccountsOf(r.Market).Terms(1).Omnibus || r.ParticipantEntry(1).Group != "" {
		t.Error("a part of the refused change was made")
	}
}

func TestTheOperatorGrantsTheWholeCapacity(t *testing.T) {
	r := openMarket()
	for _, want := range []bool{true, false} {
		expectAnswers(t, r, [][2]string{{fmt.Sprint("participant/change?name=FIRM&whole_capacity=", want), "1 change made"}})
		if book.AccountsOf(r.Market).Terms(1).WholeCapacity != want {
			t.Errorf("the setting is not %t", want)
		}
	}
}

func TestTheOperatorSeesCustomers(t *testing.T) {
	r := openMarket()
	r.apply(book.Command{Kind: book.Logon, Session: 1, InSeq: 1})
	for i, account := range []string{"ann", "bob", "ann", "bob"} {
		r.apply(book.Command{Kind: book.Describe, Session: 1, Epoch: 1, ClientID: book.MakeClientID("1=" + account + "\x01")},
			book.Command{Kind: book.Enter, Session: 1, Epoch: 1, ClientID: book.MakeClientID(fmt.Sprint(i)),
				Conditions: book.Described, Instrument: 1, Side: book.Side(min(i, 1)), Qty: 1, Price: 1})
	}
	expectAnswers(t, r, [][2]string{
		{"trade/list?symbol=ABC", `FIRM for "ann" FIRM for "bob"`},
		{"trade/cancel?match=1&dry_run=true", `FIRM for "ann" buys from FIRM for "bob"`},
		{"cancel-orders?operator=o&participant=FIRM&account=", "account is empty"},
		{"cancel-orders?operator=o&participant=FIRM&account=é", "printable ASCII"},
		{"cancel-orders?operator=o&symbol=ABC&account=ann", "participant or session"},
		{"cancel-orders?operator=o&participant=FIRM&account=ann&request_id=a", `1 order of FIRM with the account "ann" cancelled`},
		{"cancel-orders?operator=o&participant=FIRM&account=ann&request_id=a", "the first result was: 1 order"},
		{"cancel-orders?operator=o&session=ANN&account=bob", `1 order of ANN>EXCHANGE with the account "bob" cancelled`},
		{"unblock?operator=o&participant=FIRM", "FIRM is not blocked now"},
	})
}
