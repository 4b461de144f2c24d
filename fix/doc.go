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
// # Files, in the order in which an order passes them
//
//	framer.go             cuts the received bytes into frames, and limits their size
//	overlong.go           skips a message that is longer than the limit
//	message.go            parses a frame into a table of fields
//	malformed.go          rejects a message with fields that are not tag=value
//	validate.go           checks the fields against the dictionary
//	dictionary.go         the dictionary of each FIX version; table_*.go and tags.go are generated
//	client_dictionary.go  the differences between the dictionaries of clients' engines
//	acceptor.go           the states and timers of a connection
//	throttle.go           the limit on the message rate
//	over_rate.go          cancels and reductions above that rate
//	clock_step.go         adjusts the timers when the clock steps
//	logon.go              checks a Logon, and sends the session's events to the client
//	logon_duplicate.go    a Logon for a session that already has a connection
//	explain.go            says what a refused Logon or a garbled message should have been
//	inbound.go            the session rules for received messages
//	gap.go                buffers the messages that arrive after a gap
//	resend.go             answers a ResendRequest
//	refuse.go             submits a Reject or a BusinessMessageReject
//	receipts.go           tracks which reports the client has received
//	application.go        dispatches application messages by MsgType
//	orders.go             turns D, F, G and H into a book.Command
//	mass_requests.go      does the same for q and AF
//	terms.go              reads side, order type, prices, quantities and time in force
//	expire_date.go        converts between ExpireDate and a time
//	details.go            fields that an order's reports echo, such as Account
//	routing.go            routing fields, such as SenderSubID
//	listed_tags.go        the tags that a session's settings ignore or echo
//	refused_field.go      names the field for which an order is rejected
//	pattern.go            with pattern_*.go: the fast path for a request like the previous one
//	execution_reports.go  encodes ExecutionReport (8) and OrderCancelReject (9)
//	originals.go          builds a drop copy from the bytes of the original report
//	order_state.go        ExecType and OrdStatus
//	exec_id.go            ExecID; report_ids.go exports the ids of reports
//	reasons.go            the codes and texts of rejects
//	fees.go               the fee of a fill
//	mass_cancel.go        encodes OrderMassCancelReport (r)
//	admin.go              EncodeEvent, the header, session messages and BusinessMessageReject (j)
//	view_messages.go      packs the values of those messages into commands and events
//	encoder.go            writes fields, BodyLength and CheckSum
//	number.go             with timestamp.go and checksum.go: the formats of values
//	vector_*.go           the checksum and the search for fields, with vector instructions
//
// # Other files
//
//	look-ups        directory.go (sessions), instrument.go (instruments and their prices)
//	trade capture   trade_capture.go answers AD; trade_capture_reports.go encodes AQ and AE
//	reference data  security_list.go, security_definition.go, security_updates.go
//	market data     market_data.go (requests), market_messages.go (W, X, f and h),
//	                market_phases.go (phases and auctions), trading_session.go,
//	                market_resend.go (recovery after a GapFill)
//	the client      initiator.go, initiator_inbound.go (received messages), client_messages.go
//	                (orders and reports), sent.go (messages kept for a resend),
//	                initiator_state.go (saving and restoring)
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
