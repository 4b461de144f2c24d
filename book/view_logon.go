package book

import "exchange/book/internal/state"

// Some fields of Command and Event have a different meaning in each kind, and a view is a method
// that gives such a field its proper name. This file has the views for a Logon, for its answer, and
// for a Gateway command.

// LogonTerms are the values that a client gives in its Logon.
type LogonTerms struct {
	// Heartbeat is HeartBtInt (108), in seconds.
	Heartbeat uint16
	// NextExpected is the sequence number that the client expects to receive next, or 0 if the
	// client gives none.
	NextExpected uint64
}

// SetLogonTerms stores the client's terms in a Logon command.
func (c *Command) SetLogonTerms(t LogonTerms) { c.Seconds, c.NextIn = t.Heartbeat, t.NextExpected }

// LogonTerms returns the values that SetLogonTerms has stored.
func (c *Command) LogonTerms() LogonTerms { return LogonTerms{c.Seconds, c.NextIn} }

// LogonTimes stores two times in a Logon command: the client's SendingTime, and the time at which
// the Logon arrived by the gateway's clock. Both are in ns since the Unix epoch. The gateway also
// keeps values of its own in a Logon's StopPrice, Display and Instrument
// (internal/gateway/view_logon.go).
func (c *Command) LogonTimes(sent, arrived int64) { c.Expire, c.Trail = sent, arrived }

// SentAndArrived returns the two times that LogonTimes has stored.
func (c *Command) SentAndArrived() (sent, arrived int64) { return c.Expire, c.Trail }

// LogonAt stores in a Logon command the gateway at which it arrived. If the session is already
// connected at a gateway that does not respond, the parameter silent is the Epoch of that old
// connection, which the market may then replace at once. Otherwise silent is 0.
func (c *Command) LogonAt(gateway int, silent uint32) {
	c.SetGateway(gateway)
	c.MinQty = int64(silent)
}

// findsSilent reports whether a Logon says that the connection with the given epoch is at a gateway
// that does not respond.
func (c *Command) findsSilent(connection uint32) bool { return c.MinQty == int64(connection) }

// SetGateway stores a gateway's id in a Gateway command, in a Logon, or in a Tick that the gateway
// sends.
func (c *Command) SetGateway(gateway int) { c.RefTag = uint16(gateway) }

// Gateway returns the gateway id that SetGateway has stored, or 0 if there is none.
func (c *Command) Gateway() int { return int(c.RefTag) }

// GatewayCommand returns a Gateway command with the given Code. A gateway sends its commands to the
// leader as a stream. The parameter after says how much of that stream the log has, up to this
// command.
func GatewayCommand(code byte, gateway int, after GatewayStream) Command {
	return Command{Kind: Gateway, Code: code, RefTag: uint16(gateway), InSeq: after.Number, NextIn: after.Offset}
}

func (c *Command) gatewayStream() GatewayStream {
	return GatewayStream{Number: c.InSeq, Offset: c.NextIn, Open: c.Code != GatewayCloses}
}

// setGateway stores in the answer to a Logon the gateway at which that Logon arrived.
func (e *Event) setGateway(gateway int) { e.Match = uint64(gateway) }

// ForOtherGateway reports whether the event answers a Logon that arrived at a different gateway
// than the given one.
func (e *Event) ForOtherGateway(gateway int) bool {
	return (e.Kind == SessionMessageSent || e.Kind == CommandDropped) && e.Match != 0 && e.Match != uint64(gateway)
}

// FIXLogon is the content of the message that accepts a FIX Logon.
type FIXLogon struct {
	// Heartbeat is HeartBtInt (108), in seconds.
	Heartbeat uint16
	// ResetAt is the time of the last reset of the sequence numbers, converted to the client's
	// clock. It is in ns since the Unix epoch, or 0 if it is not known.
	ResetAt int64
	// TradeRequests is the count of the session's trade capture requests that are in progress. One
	// event with the Code CaptureBegins follows for each request.
	TradeRequests int
	// Quotes is the count of the quotes that the session had when the Logon arrived.
	Quotes int
}

func (e *Event) setFIXLogon(l FIXLogon) {
	e.Seconds, e.Price, e.LastQty, e.Qty = l.Heartbeat, l.ResetAt, int64(l.TradeRequests), int64(l.Quotes)
}

// FIXLogon returns the content of a MsgLogon event for a FIX session.
func (e *Event) FIXLogon() FIXLogon {
	return FIXLogon{e.Seconds, e.Price, int(e.LastQty), int(e.Qty)}
}

// OUCHLogin is the content of the message that accepts an OUCH login.
type OUCHLogin struct {
	// Carried is the count of undelivered reports from before a reset of the sequence numbers. They
	// are sent again, as the first messages of the new SoupBinTCP session.
	Carried int
	// DayStart is the sequence number of the System Event with which the current day began.
	DayStart uint64
}

func (e *Event) setOUCHLogin(l OUCHLogin) { e.Qty, e.LastQty = int64(l.Carried), int64(l.DayStart) }

// OUCHLogin returns the content of a MsgLogon event for an OUCH session.
func (e *Event) OUCHLogin() OUCHLogin { return OUCHLogin{int(e.Qty), uint64(e.LastQty)} }

func (e *Event) setStopsResends(stops bool) { e.Cum = int64(state.Flag(stops)) }

// StopsResends reports, for the MsgLogon event of an OUCH session, whether the market recognizes
// the session's resent requests of earlier days. If not, the gateway must do that.
func (e *Event) StopsResends() bool { return e.Cum != 0 }
