package book

// The meaning of some fields of Command and Event depends on the kind of the command or event. A
// view is a method that gives such a field its proper name. This file has the views for session
// messages and sequence numbers.

// NextInbound returns the inbound sequence number that the event's session expects after the
// command. An OUCH session has a sequence of UserRefNums for each channel (UserRefIdx). Its result
// is that of the request's channel in a SessionMessageSent, and that of channel 0 in other events.
// The result has no meaning in the events CarriedOver and TradeLogged.
func (e *Event) NextInbound() uint64 { return e.NextIn }

func (e *Event) setNextInbound(number uint64) { e.NextIn = number }

// SkipTo turns a SessionMessage into a gap fill or a sequence reset. The given sequence number
// becomes the session's next expected inbound sequence number, if it is higher than the current
// one.
func (c *Command) SkipTo(number uint64) { c.NextIn = number }

func (c *Command) skipsTo() uint64 { return c.NextIn }

// repeatMessage copies the content of a SessionMessage command into its event. The market does not
// interpret that content: fix/view_messages.go defines it.
func (e *Event) repeatMessage(c *Command) {
	e.Code, e.Reason, e.Seconds, e.RefTag, e.RefMsgType = c.Code, c.Reason, c.Seconds, c.RefTag, c.RefMsgType
	e.ClientID, e.OrigID = c.ClientID, c.OrigID
}

// setText stores up to MaxText bytes across ClientID and OrigID. The bytes are the text of a
// session message, or a part of a Record.
func (c *Command) setText(text []byte) { copy(c.OrigID[:], text[copy(c.ClientID[:], text):]) }
func (e *Event) setText(text []byte)   { copy(e.OrigID[:], text[copy(e.ClientID[:], text):]) }

// appendText appends the bytes that setText has stored to dst. It always appends MaxText bytes,
// including the padding.
func (c *Command) appendText(dst []byte) []byte {
	return append(append(dst, c.ClientID[:]...), c.OrigID[:]...)
}

// Receipt confirms that a client has received all messages that the gateway sent on its connection,
// up to the outbound sequence number To. From is the lowest sequence number that the gateway has
// sent on that connection, including resent messages.
type Receipt struct{ From, To uint64 }

// Confirm adds a receipt for delivered messages to a Disconnect or a SessionMessage. The market
// accepts the receipt until the session's next Logon, even if the connection has ended. A Logon
// that resets the sequence numbers within a connection may also have a receipt, of which only From
// is used. The Logon of an OUCH client that resumes its session has a receipt from 1 up to the last
// message that the client has read. Cluster versions before 11 ignore receipts.
func (c *Command) Confirm(r Receipt) { c.Qty, c.Price = int64(r.From), int64(r.To) }

func (c *Command) receipt() Receipt { return Receipt{From: uint64(c.Qty), To: uint64(c.Price)} }

// LastOutbound returns the last outbound sequence number that the session has used. Only these
// events have this value:
//
//   - A MsgLogout without an OutSeq that refuses a FIX Logon. The gateway sends it under this
//     sequence number.
//   - A SessionClosed of an OUCH account whose sequence numbers were reset, or that was removed or
//     moved to another participant.
func (e *Event) LastOutbound() uint64 { return uint64(e.Qty) }

func (e *Event) setLastOutbound(number uint64) { e.Qty = int64(number) }
