// Package depth builds order books from ITCH messages, order by order. Apply the feed's messages in
// order to a Builder, and read its Books.
//
//	builder.go  Builder: applies messages, refuses impossible ones
//	change.go   Change: the effect of a message
//	book.go     Book: one instrument's levels, queues of orders, trading state
//	auction.go  the phase, and the indication and corridor of a call
//	side.go     the levels of one side, best last
//	order.go    the orders, in one slice
//	places.go   finds an order by its reference number
//	snapshot.go Messages: the books as messages that build them again
//	trades.go   the last trades and the day's totals
//
// Prices are in 1/10,000, quantities in shares, times in nanoseconds since midnight UTC, as in the
// feed. Only one goroutine at a time may use a Builder and its Books.
package depth
