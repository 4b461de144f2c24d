// Package fix is FIX order entry: the codec, the messages and fields that the exchange supports,
// and the two ends of a session, the exchange's (Acceptor) and the client's (Initiator).
//
// Neither end has a socket, clock, goroutine or log. The caller passes in bytes and the time, and
// then takes out commands, bytes and requests. Everything that must survive a connection (sequence
// numbers, orders, client order ids) is in package book: an inbound message that uses up a
// MsgSeqNum becomes exactly one book.Command, and every message sent under a new number is the
// encoding of one book.Event. So a new leader continues with the same numbers, and a resend is the
// same event encoded again.
//
// # Files, in the order of one order's way
//
//	framer.go     bytes to frames: BodyLength, the end of a message, size limits
//	message.go    a frame to a table of fields; BodyLength and CheckSum
//	validate.go   checks the table against the dictionary: session-level rejects
//	dictionary.go, table_*.go  what each FIX version defines, and which part the exchange supports
//	acceptor.go   the states and timers of a connection
//	logon.go      checks a Logon, and sends events to the client
//	inbound.go    the rules of the session; gap.go messages that arrive too early
//	resend.go     resends; refuse.go rejects
//	receipts.go   what the client has received, and reports from before a reset
//	application.go  dispatches application messages; orders.go turns D, F and G into a book.Command
//	details.go    Account, parties and other fields that an order carries, and its reports bring back
//	routing.go, listed_tags.go  the same for routing fields, and for the tags that a session lists
//	mass_requests.go  turns q and AF into a book.Command
//	trade_capture.go  answers AD from the log of trades; trade_capture_reports.go encodes AQ and AE
//	security_list.go, security_definition.go, trading_session.go  what clients ask of the market
//	pattern.go, pattern_request.go  the fast path of all that, for a request like the one before
//	execution_reports.go  encodes ExecutionReport (8) and OrderCancelReject (9) from a book.Event
//	order_state.go        gives their ExecType and OrdStatus
//	admin.go      encodes session messages (A 0 1 2 3 4 5) and j
//	view_messages.go  the values that such a message carries through the book
//	encoder.go    header, BodyLength, CheckSum; number.go timestamp.go checksum.go
//	directory.go  the sessions and instruments that an Acceptor looks up
//	initiator.go  the client's end: initiator_inbound.go received messages, client_messages.go typed
//	              messages, sent.go messages kept for a resend, initiator_state.go a saved session
//
// # How a server uses an Acceptor
//
//  1. Call NewAcceptor for each new connection, on a replica whose commands reach the log.
//  2. Pass received bytes to Receive, at most Room of them. Then submit all Commands in order,
//     write Bytes, and call Sent.
//  3. Every replica decides and applies the commands, and stores their events by session and
//     number.
//  4. On that replica, pass the session's events to Deliver, one by one, from the position that the
//     store had when the Logon was submitted. Pause while the client does not read Bytes.
//  5. When ResendRequest returns a range, pass the events of that range to Resend, call ResendDone,
//     and continue with Deliver. When all events are delivered, call CaptureTrades.
//  6. Call Tick at least once a second, and Hangup when the connection is lost.
//  7. When Closed returns true, write the rest of Bytes and close the connection. Continue to call
//     Deliver until Over returns true. Then the session is free for another connection.
//
// A leader that steps down closes its connections and drops their acceptors. Nothing else is
// necessary.
//
// # Terms
//
//	frame     one FIX message as bytes, from 8= to the SOH after 10=nnn
//	garbled   a frame that counts as not received: it is dropped and uses up no number
//	expected  the MsgSeqNum that the next inbound message must have
//	gap       the numbers from expected up to one that arrived too early; the other side fills it after a
//	          ResendRequest
package fix
