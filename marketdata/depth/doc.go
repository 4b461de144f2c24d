// Package depth builds order-by-order books from ITCH messages. Apply the feed's messages in order
// to a Builder, and then read its Books.
//
//	builder.go   Builder applies messages, and rejects those that contradict the books
//	change.go    Change describes the effect of one message
//	book.go      Book has one instrument's price levels, orders and trading state
//	auction.go   the phase, and the indicative price and price band of a call phase
//	side.go      the price levels of one side of a book
//	order.go     the storage for the orders of all books
//	places.go    a hash table that finds an order by its order reference
//	snapshot.go  Builder.Messages turns the books back into messages
//	trades.go    the last trades and the day's totals
//
// The units are those of the feed. By default, prices are in 1/10,000 and quantities are in shares
// (see Book.Decimals). Times are in nanoseconds since midnight UTC. Only one goroutine at a time
// may use a Builder and its Books.
package depth
