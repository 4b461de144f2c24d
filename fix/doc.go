// Package fix implements FIX order entry: the codec, the messages and fields that the exchange
// supports, and both ends of a session. Acceptor is the exchange's end, and Initiator is the
// client's end.
//
// Neither end has a socket, a clock, a goroutine or a logger. The caller passes in the received
// bytes and the time, and then collects commands, bytes to send, and resend requests. Package
// connect does that for a client.
//
// Package book (called "the book" in comments) keeps everything that must outlive a connection:
// sequence numbers, orders and client order ids. When an inbound message uses up its MsgSeqNum,
// exactly one book.Command records that. Each message that is sent under a new sequence number gets
// that number from one book.Event, and is encoded from that event. So a new leader continues with
// the same sequence numbers, and a resend encodes the same event again. Market data is the
// exception: its content is read when the message is sent, and a resend does not repeat it.
//
// # How a server uses an Acceptor
//
//  1. Call NewAcceptor for each new connection, on a replica that can submit commands to the log.
//  2. Pass received bytes to Receive, at most Room bytes at a time. Then submit all Commands in
//     order, write Bytes to the connection, and call Sent.
//  3. The cluster commits the commands. Every replica applies them, and stores their events by
//     session and sequence number.
//  4. On the acceptor's replica, pass the session's events to Deliver, one by one. Start with the
//     first event that was stored after the Logon was submitted. Pause while the client does not
//     read.
//  5. When ResendRequest returns a range, pass the events of that range to Resend, call ResendDone,
//     and continue with Deliver. When all events are delivered, call CaptureTrades.
//  6. Call Tick at least once a second. Call Hangup when the connection is lost.
//  7. When Closed returns true, write the rest of Bytes and close the connection. Continue to call
//     Deliver until Over returns true. Only then may another connection claim the session.
//
// A replica that stops serving clients closes its connections and drops their acceptors. No other
// clean-up is necessary.
//
// # Terms
//
//	frame     one FIX message as bytes, from 8= to the SOH after 10=nnn
//	garbled   a frame that counts as not received. It is dropped, and uses up no sequence number
//	expected  the MsgSeqNum that the next inbound message must have
//	gap       the missing sequence numbers, from the expected one up to a message that arrived early
//	epoch     the number of a session's connection, which the book assigns at each Logon. It is not
//	          the epoch of the cluster
//	receipt   a note to the book that says which reports the client has received
package fix
