// Package itch is NASDAQ TotalView-ITCH 5.0: the messages of the market data feed, and their
// encoding from events of the state machine.
//
//	message.go   Message: every field of every type, in one struct
//	encode.go    Append: a Message as bytes
//	decode.go    Decode: bytes as a Message
//	event.go     AppendEvent: a book.Event as bytes; a pure function, the same on every replica
//	phase.go     an instrument's phase as the state and the reason of a Trading Action
//
// Integers are big-endian, text is left-justified and padded with spaces, prices of four bytes are
// in 1/10,000, times in nanoseconds since midnight UTC. A message contains neither its length nor
// its number; SoupBinTCP and MoldUDP64 provide both.
//
// ITCH's terms: a stock is an instrument, the locate its number, shares are lots times the lot
// size. The reference number identifies an order at its place in the queue: an order gets a new one
// whenever it loses priority.
package itch
