// Package ouch implements OUCH 5.0 order entry over SoupBinTCP. It has the codec and both ends of a
// connection: Acceptor is the exchange's end, and Initiator is the client's end.
// docs/reference/ouch-messages.md lists the messages that the exchange supports.
//
// Neither end has a socket, a clock, a goroutine or a logger. The caller passes in the received
// bytes and the time, and then collects the bytes to send and the commands to submit.
//
// Package book holds all state that must survive a connection: the next UserRefNum, the orders, and
// the sequence number of each sent message. Every sequenced message is the encoding of one
// book.Event. So a new leader continues the same stream, byte for byte, and a client that logs in
// with its next sequence number gets the rest.
//
// # Terms
//
//   - An account is a user name with its password. In package book it is one session of a
//     participant.
//   - A UserRefNum is the client's id for a request. UserRefNums must rise, may have gaps, and can
//     be used once a day. The exchange ignores a request with a used UserRefNum, so a client can
//     safely resend every unanswered request.
//   - A channel is a part of an account with its own UserRefNums. The tag UserRefIdx selects the
//     channel. A request without that tag belongs to channel 0.
//   - A stream is the sequence of all sequenced messages to an account. It continues across
//     connections and changes of leader. SoupBinTCP calls it a session.
//   - An appendage is the list of optional fields after a message. It begins with its length in 2
//     bytes. Each field then has its length, its tag and its value.
package ouch
