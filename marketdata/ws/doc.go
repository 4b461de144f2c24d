// Package ws translates the ITCH feed into JSON in the format of Coinbase Exchange. It makes both
// the WebSocket messages and the answers to REST requests for market data.
//
//	market.go       Market: applies the feed's messages, command by command
//	translate.go    turns a command's feed messages into events of the channel "full"
//	record.go       the ring buffer of recent events
//	resume.go       lets a client continue at a sequence number after a lost connection
//	product.go      Product: one instrument's names, sequence numbers and pending frames
//	level2.go       snapshots, updates and checksums of the price levels
//	batch.go        one update of the price levels for several commands
//	past.go         an earlier state of the price levels, for updates that are sent again
//	event.go        events, tickers and heartbeats as JSON
//	auction.go      a product's phase and indicative price as JSON
//	status.go       products and currencies as JSON
//	candle.go       Candle and Trade
//	history.go      one instrument's trades and candles, and its totals for 24 hours and 30 days
//	figures.go      Figures: the histories of all instruments, kept across feed sessions
//	cancel.go       removes a cancelled trade from a history
//	trade_log.go    the session's trades, for recomputing a candle after a trade cancel
//	packed.go       the compact encoding of a history
//	answer.go       REST answers: book, trades, ticker, stats, candles
//	spark_lines.go  REST answer with the newest candles of all products
//	request.go      parses clients' requests, and keeps their subscriptions
//	frame.go        WebSocket frames (RFC 6455)
//	json.go         writes JSON objects and arrays
//	text.go         prices, times and ids as text
//
// The events depend only on the feed, the Figures and the instruments' reference data, and so on
// the replicated log. The same feed number gives the same sequence numbers and the same bytes on
// every replica. A client that has received sequence number n of a product can continue with n+1 at
// any replica.
//
// This package uses these terms:
//
//   - A product is an instrument, and a size is a quantity.
//   - An event is a message of the WebSocket channel "full". A sequence number counts the events of
//     one product.
//   - A command is the group of feed messages that one command of the log caused. They have the
//     same tracking number and time. Clients get one level2 update and one ticker for the whole
//     group.
//   - A stream is a channel whose messages are made as each command is applied: full, matches,
//     level2 or ticker.
//   - A frame is a message that is encoded for WebSocket.
//
// The package has no clock, socket or goroutine. Only one goroutine at a time may use a Market or
// a Figures.
package ws
