package admin

import (
	"strings"
	"testing"

	"exchange/book"
)

func expectPrinted(t *testing.T, r *oneMarket, steps [][2]string) {
	t.Helper()
	for _, step := range steps {
		got := printed(t, r, step[0])
		if !strings.Contains(got, step[1]) {
			t.Errorf("%s: %s; want %q", step[0], got, step[1])
		}
	}
}

func TestARemovalNamesOrdersKeysAndMoney(t *testing.T) {
	r := openMarket()
	printed(t, r, "deposit?participant=FIRM&currency=USD&amount=1000&transfer_id=a")
	printed(t, r, "key/add?participant=FIRM")
	r.apply(book.Command{Kind: book.Logon, Session: 1, InSeq: 1, Seconds: 30, Protocol: book.FIX})
	order := book.Command{Kind: book.Enter, Session: 1, Epoch: r.Session(1).Epoch, InSeq: 2, Instrument: 1,
		Type: book.Limit, Price: 1000, Qty: 1, ClientID: book.MakeClientID("a")}
	r.apply(order)
	order.Session, order.Protocol, order.Epoch = uint16(r.NumSessions()), book.Web, 0
	r.apply(order)
	expectPrinted(t, r, [][2]string{
		{"participant/remove?name=FIRM&dry_run=true", "remove participant FIRM: ends 1 order, removes its API keys (" +
			r.APIKeys()[0].ID + "), keeps its balances until they are withdrawn (1000 USD)"},
		{"participant/remove?name=FIRM", "because 2 orders would end"},
		{"participant/remove?name=FIRM&yes=true", "(1000 USD)"},
	})
}

func TestANameIsNotAPerson(t *testing.T) {
	hash := strings.Repeat("0123456789abcdef", 8)
	expectPrinted(t, openMarket(), [][2]string{
		{"participant/add?name=ANN&same_customer=true", "knows no removed participant"},
		{"participant/add?name=ANN", "1 change made"},
		{"participant/add?name=ANN", "exists already, and nobody was added"},
		{"participant/add?name=ANN&max_open_orders=5&yes=true", "exists already, and nobody was added"},
		{"participant/add?name=ANN&again=true", "whose answer was lost"},
		{"deposit?participant=ANN&currency=USD&amount=7&transfer_id=0" + hash, "1 to 128 letters"},
		{"deposit?participant=ANN&currency=USD&amount=7&transfer_id=" + hash, "ANN has 7 USD"},
		{"actions", hash + ": done"},
		{"participant/remove?name=ANN", "(7 USD)"},
		{"participant/add?name=ANN&yes=true", "still has balances"},
		{`apply?file=participants=["FIRM","ANN"]&yes=true`, "still has balances"},
		{"participant/add?name=ANN&same_customer=true", "1 change made"},
		{"actions", "participant add ANN: done: the same customer"},
		{"participant/add?name=ANN&same_customer=true", "nothing to change"},
		{"participant/remove?name=ANN", "(7 USD)"},
		{"withdraw?participant=ANN&currency=USD&amount=7&transfer_id=out", "ANN has 0 USD"},
		{"participant/add?name=ANN", "sees none of that history"},
		{"deposit?participant=ANN&currency=USD&amount=1&transfer_id=new", "all orders of ANN need buying power"},
		{"balances?participant=ANN", "ANN USD 1 0 1"},
	})
}
