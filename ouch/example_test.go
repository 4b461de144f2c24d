package ouch_test

import (
	"fmt"
	"log"

	"exchange/ouch"
	"exchange/ouch/soupbin"
)

// A client logs in, enters an order, and reads the answer. An Initiator has no socket: a real
// client writes Bytes to a TCP connection, passes what it reads to Receive, and calls Tick several
// times a second. Here the function answer stands in for the connection and the exchange.
func Example() {
	const now = 0 // in nanoseconds
	client := ouch.NewInitiator(ouch.InitiatorConfig{
		Username: "alice", Password: "secret", Number: 1,
		OnReport: func(number uint64, r *ouch.Report) {
			fmt.Printf("message %d: type %c for UserRefNum %d\n", number, r.Type, r.UserRefNum)
		},
	})
	server := soupbin.MakeServer(now)
	roundTrip := func() {
		reply := answer(&server, client.Bytes())
		client.Sent(len(client.Bytes()))
		check(client.Receive(now, reply))
	}

	client.Connected(now) // writes the login
	roundTrip()

	userRefNum, err := client.Send(now, &ouch.Request{
		Type: ouch.EnterOrder, Side: ouch.SideBuy, Quantity: 100, Symbol: ouch.MakeSymbol("ABC"),
		Price: 99_5000, TimeInForce: ouch.TIFDay, Display: ouch.DisplayVisible,
		Capacity: ouch.CapacityAgency, Sweep: 'N', Cross: ouch.CrossNone, ClOrdID: ouch.MakeClOrdID("first"),
	})
	check(err)
	roundTrip()

	order := client.Order(userRefNum)
	fmt.Printf("open: %d %s at %.2f\n", order.Open(), order.Symbol, float64(order.Price)/10_000)
	// Output:
	// message 1: type A for UserRefNum 1
	// open: 100 ABC at 99.50
}

// answer returns the reply to one packet. It accepts every login and every order.
func answer(server *soupbin.Server, packet []byte) []byte {
	event, _, err := server.Receive(packet, 0)
	check(err)
	if event.Kind == soupbin.LoginRequested {
		session, err := soupbin.MakeSession("DAY1")
		check(err)
		return server.Accept(nil, session, 1, 0)
	}
	var r ouch.Request
	check(r.Parse(event.Message))
	accepted := ouch.Report{
		Type: ouch.Accepted, State: ouch.StateLive, UserRefNum: r.UserRefNum,
		Side: r.Side, Quantity: r.Quantity, Symbol: r.Symbol, Price: r.Price,
	}
	return server.AppendSequenced(nil, accepted.AppendTo(nil), 0)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
