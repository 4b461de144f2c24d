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
//	framer.go       bytes to frames: BodyLength, the end of a message, size limits
//	overlong.go     passes over a message that is longer than the buffer
//	message.go      a frame to a table of fields; malformed.go fields that are not tag=value
//	validate.go     checks the table against the dictionary: session-level rejects
//	dictionary.go   with table_*.go and tags.go: what each version defines, and what is supported
//	                client_dictionary.go: where the engines' dictionaries differ
//	acceptor.go     the states and timers of a connection; throttle.go its message rate
//	clock_step.go   keeps those timers right when the clock steps
//	logon.go        checks a Logon, and sends events to the client
//	logon_duplicate.go  a Logon for a session that has a connection already
//	inbound.go      the rules of the session; gap.go messages that arrive too early
//	resend.go       resends; refuse.go rejects
//	receipts.go     what the client has received, and reports from before a reset
//	application.go  dispatches application messages
//	orders.go       turns D, F and G into a book.Command; mass_requests.go does so for q and AF
//	terms.go        side, type, prices and time in force; expire_date.go ExpireDate
//	details.go      Account, parties and other fields that an order carries to its reports
//	routing.go      the same for routing fields; listed_tags.go for tags that a session lists
//	refused_field.go  the field for which an order is refused
//	pattern.go      with pattern_*.go: the fast path, for a request like the one before
//	execution_reports.go  encodes ExecutionReport (8) and OrderCancelReject (9) from a book.Event
//	originals.go    makes a drop copy from the bytes of its original
//	order_state.go  their ExecType and OrdStatus; exec_id.go and report_ids.go their ids
//	reasons.go      the codes and texts of rejects; fees.go the fee of a fill
//	mass_cancel.go  encodes OrderMassCancelReport (r)
//	admin.go        encodes session messages (A 0 1 2 3 4 5) and j
//	view_messages.go  the values that such a message carries through the book
//	encoder.go      header, BodyLength, CheckSum; number.go timestamp.go checksum.go
//	vector_*.go     the checksum and the search for fields with vector instructions
//
// # Other files
//
//	look-ups        directory.go (sessions), instrument.go (instruments and their prices)
//	trade capture   trade_capture.go answers AD; trade_capture_reports.go encodes AQ and AE
//	reference data  security_list.go, security_definition.go, security_updates.go
//	market data     market_data.go (requests), market_messages.go (W, X, f and h),
//	                market_phases.go (phases and auctions), trading_session.go
//	the client      initiator.go, initiator_inbound.go (received messages), client_messages.go
//	                (typed messages), sent.go (kept for a resend), initiator_state.go (saved)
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
//	gap       the numbers from expected up to one that arrived too early; the other side fills it
//	          after a ResendRequest
package fix
