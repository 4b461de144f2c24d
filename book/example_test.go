package book_test

import (
	"fmt"

	"exchange/book"
)

// This example lists an instrument, and enters 1,000 sell orders and a buy order that fills them
// all. That is too much work for one command, so Tick commands do the rest.
func Example() {
	id := book.MakeClientID
	market := book.NewMarket(book.DefaultLimits())
	// apply executes a command and all the work that it leaves, and returns the events.
	apply := func(command book.Command) []book.Event {
		events := market.Apply(&command, nil)
		for market.Unfinished() != 0 {
			events = market.Apply(&book.Command{Kind: book.Tick}, events)
		}
		return events
	}
	opening := []book.Command{
		// Instrument 1 has a tick of 0.01 (100/10,000) and a lot of one share.
		{Kind: book.ListInstrument, ClientID: id("ABC"), Price: 100, Qty: 1},
		{Kind: book.AddParticipant, ClientID: id("FIRM")},
		{Kind: book.AddSession, ClientID: id("FIRM>EXCHANGE"), OrigID: id("FIRM"), Protocol: book.FIX},
		{Kind: book.SystemEvent, Code: book.StartOfMarketHours},
		// Epoch counts a session's connections, and InSeq is the inbound sequence number.
		{Kind: book.Logon, Session: 1, InSeq: 1},
	}
	for _, command := range opening {
		apply(command)
	}
	inSeq := uint64(1)
	enter := func(name string, side book.Side, lots, ticks int64) []book.Event {
		inSeq++
		return apply(book.Command{Kind: book.Enter, Session: 1, Epoch: 1, InSeq: inSeq,
			ClientID: id(name), Instrument: 1, Side: side, Qty: lots, Price: ticks})
	}
	for n := range 1000 {
		enter(fmt.Sprint("sell-", n+1), book.Sell, 60, 1001)
	}
	var trades []string
	for trade := range book.TradesIn(enter("buy-1", book.Buy, 60_000, 1003)) {
		buy, sell := trade.Of(book.Buy), trade.Of(book.Sell)
		trades = append(trades, fmt.Sprintf("%s trades with %s: %d lots at %d ticks",
			buy.ClientID.Text(), sell.ClientID.Text(), buy.LastQty, buy.LastPrice))
	}
	fmt.Println(len(trades), "trades")
	fmt.Println(trades[0])
	fmt.Println(trades[len(trades)-1])
	// Output:
	// 1000 trades
	// buy-1 trades with sell-1: 60 lots at 1001 ticks
	// buy-1 trades with sell-1000: 60 lots at 1001 ticks
}
