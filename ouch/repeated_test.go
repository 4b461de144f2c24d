package ouch

import (
	"strings"
	"testing"

	"exchange/book"
)

// A client restarts on a new day, reads yesterday's answers, and begins with UserRefNum 1 again.
// Its new orders must be executed. But if the first one equals yesterday's first order, they count
// as resent, and none is executed.
func TestNewOrdersMayHaveYesterdaysNumbers(t *testing.T) {
	for name, change := range map[string]func(*Request){
		"nothing":  func(*Request) {},
		"ClOrdID":  func(r *Request) { r.ClOrdID = MakeClOrdID("y") },
		"Side":     func(r *Request) { r.Side = SideSell },
		"Quantity": func(r *Request) { r.Quantity = 20 },
		"Symbol":   func(r *Request) { r.Symbol = MakeSymbol("LOTS") },
		"Price":    func(r *Request) { r.Price = 200 },
	} {
		v := newVenue(t, "alice")
		a := newClient(v, "alice", 1)
		a.connect()
		a.send(Request{Type: AccountQuery}) // its answer is message 1
		a.talk()
		first, next := order('B', 10, 100), order('B', 30, 100)
		a.send(first)
		a.send(next)
		a.talk()
		v.decide(book.Command{Kind: book.NewDay, ClientID: id("DAY2")})

		a = newClient(v, "alice", 2)
		change(&first)
		a.send(first)
		a.send(next)
		a.connect()
		a.talk()
		_, today, _ := strings.Cut(a.heard(), " S S")
		want := 2
		if name == "nothing" {
			want = 0
		}
		if got := strings.Count(today, " ref="); got != want {
			t.Errorf("%s differs: %d orders are accepted, not %d:%s", name, got, want, today)
		}
	}
}

// A Cancel may name an order by a UserRefNum from before a Replace, and may leave some shares open.
// If the order is replaced again and the client then resends that Cancel, the newest replacement
// must not be reduced.
func TestAResentCancelOfAFormerNumberSparesTheReplacement(t *testing.T) {
	v := newVenue(t, "alice")
	a := newClient(v, "alice", 1)
	a.connect()
	a.talk()
	replace := order('B', 500, 100)
	a.send(replace)
	replace.Type, replace.OrigUserRefNum = ReplaceOrder, 1
	a.send(replace)
	a.send(Request{Type: CancelOrder, UserRefNum: 1, Quantity: 200})
	a.send(Request{Type: CancelOrder, UserRefNum: 1, Quantity: 100})
	replace.OrigUserRefNum = 2
	a.send(replace)
	a.l.a.Receive(v.now, a.Bytes())
	a.l.a.Hangup("the link is down")
	v.waiting = append(v.waiting, a.l.a.Commands()...)
	v.run()

	a.connect()
	a.talk()
	a.send(Request{Type: CancelOrder, UserRefNum: 1, Quantity: 100})
	a.talk()
	heard := a.heard()
	if o := a.Order(3); o == nil || o.Open() != 500 || strings.Count(heard, " C 2 ") != 2 {
		t.Errorf("the replacement is %+v after\n%s", o, heard)
	}
}
