// Package ws turns the feed into the messages of the Coinbase Exchange feed, JSON over WebSocket,
// and into the answers of the REST requests that belong to it.
//
//	market.go    Market: applies the feed's messages, command by command
//	translate.go the effect of a command as events of the channel full
//	record.go    a ring of the last events
//	resume.go    a client continues at a sequence number after a lost connection
//	product.go   Product: one instrument's names, numbers and streams
//	level2.go    snapshots, updates and checksums of a book by price
//	batch.go     updates of a book for several commands together
//	past.go      an earlier state of a book, for updates that are sent again
//	event.go     the events as JSON
//	auction.go   a product's phase and the indication of its call as JSON
//	status.go    products and currencies as JSON
//	candle.go    Candle and Trade
//	history.go   one instrument's trades and candles, and its totals of 24 hours and 30 days
//	figures.go   Figures: all instruments' histories, carried from session to session
//	cancel.go    a cancelled trade is taken out of a history
//	trade_log.go the session's trades, from which a candle is made again
//	packed.go    histories as bytes
//	answer.go    the answers of REST: book, trades, ticker, stats, candles
//	spark_lines.go  the newest candles of all products
//	request.go   the clients' messages
//	frame.go     text frames of RFC 6455
//	json.go      objects and arrays
//	text.go      prices, times and ids as text
//
// Everything depends only on the feed and the Figures, and so on the replicated log: the same
// message number gives the same sequence numbers and the same bytes on every replica. A client that
// has sequence n of a product continues at n+1 on any replica.
//
// Terms: a product is an instrument, size is the number of shares, and an order's id is its
// reference number on the feed. A command stands for all feed messages that one command of the log
// caused. They have the same tracking number and time, and are sent to clients together: one level2
// update, one ticker.
//
// The package has no clock, socket or goroutine. Only one goroutine at a time may use a Market or
// a Figures.
package ws
