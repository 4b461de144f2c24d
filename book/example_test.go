package book_test

import (
	"fmt"

	"exchange/book"
)

// This example lists an instrument, enters a sell order and a buy order, and prints their trade.
func Example() {
	id := book.MakeClientID
	market := book.NewMarket(book.DefaultLimits())
	commands := []book.Command{
		{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour()},
		// Instrument 1 has a tick of 0.01 (100/10,000) and a lot of one share.
		{Kind: book.ListInstrument, ClientID: id("ABC"), Price: 100, Qty: 1},
		{Kind: book.AddParticipant, ClientID: id("FIRM")},
		{Kind: book.AddSession, ClientID: id("FIRM>EXCHANGE"), OrigID: id("FIRM"), Protocol: book.FIX},
		{Kind: book.SystemEvent, Code: book.StartOfMarketHours},
		// Epoch counts a session's connections, and InSeq is the inbound sequence number.
		{Kind: book.Logon, Session: 1, InSeq: 1},
		{Kind: book.Enter, Session: 1, Epoch: 1, InSeq: 2, ClientID: id("sell-1"),
			Instrument: 1, Side: book.Sell, Qty: 100, Price: 1001},
		{Kind: book.Enter, Session: 1, Epoch: 1, InSeq: 3, ClientID: id("buy-1"),
			Instrument: 1, Side: book.Buy, Qty: 60, Price: 1003},
	}
	for _, command := range commands {
		for trade := range book.TradesIn(market.Apply(&command, nil)) {
			buy, sell := trade.Of(book.Buy), trade.Of(book.Sell)
			fmt.Printf("%s trades with %s: %d lots at %d ticks\n",
				buy.ClientID.Text(), sell.ClientID.Text(), buy.LastQty, buy.LastPrice)
		}
	}
	// Output:
	// buy-1 trades with sell-1: 60 lots at 1001 ticks
}
