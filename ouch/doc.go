// Package ouch is OUCH 5.0 order entry over SoupBinTCP: the codec, the messages that the exchange
// supports (docs/ouch.md), and the two ends of a connection, the exchange's (Acceptor) and the
// client's (Initiator).
//
// Neither end has a socket, clock, goroutine or log. The caller passes in bytes and the time, and
// then takes out commands, bytes and requests. Everything that must survive a connection is in
// package book: the next UserRefNum, the orders, and the number of each message sent. Every
// numbered message is the encoding of one book.Event. So a new leader continues the same stream,
// byte for byte, and a client that logs in with its next number gets the rest.
//
//	message.go    symbols, prices, codes of one letter, reject codes
//	request.go    the client's messages, encoded and decoded; report.go the exchange's messages
//	tags.go       the optional tags at the end of both
//	orders.go     turns a Request into a book.Command; view_id.go data kept in the order's id
//	events.go     turns a book.Event into a Report; reasons.go its reason as an OUCH code
//	details.go    MinQty, MaxFloor and ExpireTime in a Replaced
//	directory.go  the accounts that an Acceptor looks up; instrument.go the instruments
//	acceptor.go   the exchange's end of a connection; repeated.go requests from an earlier day
//	clock_step.go keeps its timers right when the clock steps
//	throttle.go   an account's rate of requests
//	receipts.go   which reports the client is known to have
//	initiator.go  the client's end: numbers, reconnects, repeats; pending.go unanswered requests
//
// # Terms
//
//	account      a user name and password; the session of one participant
//	UserRefNum   the client's number for a request. Numbers rise, may have gaps, and are used once a
//	             day. A request with a used number is ignored, so a client can repeat every request
//	             without an answer
//	channel      a part of an account with its own UserRefNums, selected by the tag UserRefIdx;
//	             0 without it
//	stream       the numbered messages to an account, over all connections and leaders
//	appendage    optional tags after a message: 2 bytes of length, then for each tag its length,
//	             number and value
package ouch
