package admin

import (
	"strings"
	"testing"

	"exchange/book"
)

func TestOnlyATestMarketsOwnFirmsSellWithoutAnAlarm(t *testing.T) {
	r := openMarket()
	r.apply(book.Command{Kind: book.AddParticipant, ClientID: book.MakeClientID("PLAY")},
		book.Command{Kind: book.AddSession, ClientID: book.MakeClientID("FLOW>EXCHANGE"),
			OrigID: book.MakeClientID("PLAY"), Protocol: book.FIX})
	printed(t, r, "participant/change?name=PLAY&without_cover=true")
	printed(t, r, "deposit?participant=FIRM&currency=USD&amount=1000&transfer_id=a")
	for session, side := range map[uint16]book.Side{1: book.Buy, 2: book.Sell} {
		r.apply(book.Command{Kind: book.Logon, Session: session, InSeq: 1, Seconds: 30, Protocol: book.FIX})
		r.apply(book.Command{Kind: book.Enter, Session: session, Epoch: r.Session(session).Epoch, InSeq: 2,
			Instrument: 1, Side: side, Type: book.Limit, Price: 1000, Qty: 10, ClientID: book.MakeClientID("a")})
	}
	check := func(where string, want bool) {
		t.Helper()
		if got := printed(t, r, "balances"); strings.Contains(got, "10 ABC of the balances are not backed") != want {
			t.Errorf("%s: want a warning: %v\n%s", where, want, got)
		}
	}
	check("a real venue", true)
	r.cfg.TestMarket = true
	check("a test market", false)
	printed(t, r, "participant/add?name=FIRM16")
	check("a market file's firm with the name of a sample firm", true)
	for _, name := range []string{"OUTSIDE1", "OFOT1", "OFOUCH1"} {
		printed(t, r, "participant/add?name="+name)
	}
	check("the sample market", false)
	printed(t, r, "participant/add?name=PLAYER")
	check("a test market with a firm that is not pre-funded", true)
	printed(t, r, "participant/remove?name=PLAYER")
	check("after that firm's removal, as in the steps of .ci/compat", true)
}
