package book

// The views of session messages, and of the sequence numbers in events.

// NextInbound returns the inbound sequence number that the event's session expects after the
// command. It is that of channel 0, but in a SessionMessageSent to OUCH that of the request's
// channel. A CarriedOver and a TradeLogged have none.
func (e *Event) NextInbound() uint64 { return e.NextIn }

func (e *Event) setNextInbound(number uint64) { e.NextIn = number }

// SkipTo makes a SessionMessage a gap fill or a sequence reset: the session then expects number.
func (c *Command) SkipTo(number uint64) { c.NextIn = number }

func (c *Command) skipsTo() uint64 { return c.NextIn }

// repeatMessage copies the content of a SessionMessage, which the market does not read. The view of
// that content belongs to the protocol (fix/view_messages.go).
func (e *Event) repeatMessage(c *Command) {
	e.Code, e.Reason, e.Seconds, e.RefTag, e.RefMsgType = c.Code, c.Reason, c.Seconds, c.RefTag, c.RefMsgType
	e.ClientID, e.OrigID = c.ClientID, c.OrigID
}

// setText packs up to MaxText bytes: the text of a session message, or a part of a change record.
func (c *Command) setText(text []byte) { copy(c.OrigID[:], text[copy(c.ClientID[:], text):]) }
func (e *Event) setText(text []byte)   { copy(e.OrigID[:], text[copy(e.ClientID[:], text):]) }

// appendText appends the MaxText bytes that setText has packed, with their padding.
func (c *Command) appendText(dst []byte) []byte {
	return append(append(dst, c.ClientID[:]...), c.OrigID[:]...)
}

// Receipt says what a client has received: all that its connection has written up to the number To.
// From is the lowest number that the connection has written, also in a resend.
type Receipt struct{ From, To uint64 }

// Confirm adds a receipt to a Disconnect or a SessionMessage. It counts until the session's next
// Logon, also when the connection is closed. On a Logon that resets the numbers inside a
// connection, only From counts. Rules before version 11 ignore a receipt.
func (c *Command) Confirm(r Receipt) { c.Qty, c.Price = int64(r.From), int64(r.To) }

func (c *Command) receipt() Receipt { return Receipt{From: uint64(c.Qty), To: uint64(c.Price)} }

// LastOutbound returns the last outbound sequence number that the session has used. Two events have
// it: a MsgLogout without an OutSeq, which is sent under that number, and a SessionClosed that ends
// the sequence period of an OUCH session.
func (e *Event) LastOutbound() uint64 { return uint64(e.Qty) }

func (e *Event) setLastOutbound(number uint64) { e.Qty = int64(number) }
