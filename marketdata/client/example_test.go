package client_test

import (
	"context"
	"fmt"
	"log"
	"net"

	"exchange/marketdata"
	"exchange/marketdata/client"
	"exchange/marketdata/depth"
	"exchange/marketdata/feed"
	"exchange/marketdata/itch"
	"exchange/marketdata/tape"
	"exchange/ouch/soupbin"
)

// A Market follows the feed until its session ends, and then the example prints a book. A real
// client lists the feed ports of all replicas in Addresses.
func Example() {
	address, stop := serveFeed()
	defer stop()

	var books *depth.Builder
	market := client.Market{
		Soup:  &client.Soup{Addresses: []string{address}},
		Begun: func(b *depth.Builder, _ uint64) { books = b },
	}
	check(market.Run(context.Background()))

	book := books.Book("ABC")
	for _, level := range book.AppendAsks(nil, 5) {
		fmt.Printf("ask %d at %s\n", level.Shares, tape.AppendPrice(nil, level.Price))
	}
	for _, level := range book.AppendBids(nil, 5) {
		fmt.Printf("bid %d at %s\n", level.Shares, tape.AppendPrice(nil, level.Price))
	}
	fmt.Println("volume", book.Trades.Volume)
	// Output:
	// ask 70 at 100.00
	// bid 60 at 99.50
	// volume 40
}

// serveFeed stands in for a replica. It serves a feed session of four messages on a free local
// port.
func serveFeed() (address string, stop func()) {
	abc := itch.MakeSymbol("ABC")
	store := feed.NewStore(1 << 20)
	for i, m := range []itch.Message{
		{Type: itch.StockDirectory, Locate: 1, Stock: abc, RoundLot: 1},
		{Type: itch.AddOrder, Locate: 1, Stock: abc, Ref: 1, Side: 'B', Shares: 100, Price: 99_5000},
		{Type: itch.AddOrder, Locate: 1, Stock: abc, Ref: 2, Side: 'S', Shares: 70, Price: 100_0000},
		{Type: itch.OrderExecuted, Locate: 1, Ref: 1, Shares: 40, Match: 1},
	} {
		store.Append(uint64(i+1), itch.Append(nil, &m))
	}
	store.Publish()

	server, err := marketdata.NewServer(store, marketdata.ServerConfig{})
	check(err)
	session, err := soupbin.MakeSession("DAY1")
	check(err)
	server.SetSession(session)
	server.EndSession() // each client gets the stored messages, and then End of Session
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	go server.Serve(listener)
	return listener.Addr().String(), server.Close
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
