package admin

import (
	"testing"

	"exchange/book"
)

func TestOmnibusChangesOnlyWithoutOpenOrders(t *testing.T) {
	const made = "1 change made"
	expectAnswers(t, emptyMarket(book.TurnsBehaviour), [][2]string{
		{"participant/add?name=BROKER&omnibus=true", "needs cluster version 16"},
	})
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
