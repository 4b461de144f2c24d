package fix_test

import (
	"fmt"
	"slices"
	"time"

	"exchange/book"
	"exchange/fix"
)

// directory is a fix.Directory with one session and one instrument.
type directory struct{ fix.EmptyDirectory }

var abc = fix.Instrument{Symbol: "ABC", Number: 1, Tick: 100, Lot: 1} // a tick of 0.01

func (directory) Session(sender, target []byte) (fix.SessionConfig, bool) {
	s := fix.SessionConfig{Number: 1, Sender: "CLIENT", Target: "EXCHANGE"}
	return s, string(sender) == s.Sender && string(target) == s.Target
}

func (directory) Instrument(symbol []byte) (fix.Instrument, bool) {
	return abc, string(symbol) == abc.Symbol
}

func (directory) InstrumentByNumber(n uint16) (fix.Instrument, bool) { return abc, n == abc.Number }

// An Acceptor in front of a book.Market answers a client's Logon and order, all in memory.
func Example() {
	now := time.Date(2026, 1, 5, 9, 30, 0, 0, time.UTC).UnixNano()

	// Open a market that has the directory's instrument and session.
	market := book.NewMarket(book.DefaultLimits())
	firm := book.MakeClientID("FIRM")
	for _, c := range []book.Command{
		{Kind: book.ListInstrument, ClientID: book.MakeClientID(abc.Symbol), Price: abc.Tick, Qty: abc.Lot},
		{Kind: book.AddParticipant, ClientID: firm},
		{Kind: book.AddSession, ClientID: book.MakeClientID("CLIENT>EXCHANGE"), OrigID: firm, Protocol: book.FIX},
		{Kind: book.SystemEvent, Code: book.StartOfMarketHours},
	} {
		market.Apply(&c, nil)
	}

	acceptor := fix.NewAcceptor(fix.AcceptorConfig{}, directory{})
	client := fix.NewInitiator(fix.InitiatorConfig{Sender: "CLIENT", Target: "EXCHANGE"})

	// roundTrip takes the place of the network and of the replicated log.
	roundTrip := func() {
		client.Sent(acceptor.Receive(now, client.Bytes()))
		for _, c := range slices.Clone(acceptor.Commands()) { // Deliver may reuse the slice
			c.Time = now
			for _, ev := range market.Apply(&c, nil) {
				if ev.Session == 1 {
					acceptor.Deliver(now, &ev)
				}
			}
		}
		client.Receive(now, acceptor.Bytes())
		acceptor.Sent(len(acceptor.Bytes()))
	}

	client.Connect(now)
	roundTrip()
	fmt.Println("logged on:", client.Active())

	price, _ := fix.ParsePrice("101.25")
	client.NewOrderSingle(now, &fix.Order{ClOrdID: []byte("order-1"), Symbol: []byte("ABC"),
		Side: book.Buy, Type: book.Limit, Price: price, Qty: 100})
	roundTrip()
	for _, r := range client.Received() {
		if r.Is("8") {
			fmt.Printf("%s: OrdStatus %c, %d open at %s\n",
				r.ClOrdID.Text(), r.OrdStatus, r.LeavesQty, fix.FormatPrice(r.Price))
		}
	}

	// Output:
	// logged on: true
	// order-1: OrdStatus 0, 100 open at 101.25
}
