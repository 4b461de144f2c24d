// Package depth builds order-by-order books from ITCH messages. Apply the feed's messages in order
// to a Builder, and then read its Books.
//
// The units are those of the feed. By default, prices are in 1/10,000 and quantities are in shares
// (see Book.Decimals). Times are in nanoseconds since midnight UTC. Only one goroutine at a time
// may use a Builder and its Books.
package depth
