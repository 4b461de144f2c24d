package book

// The views of a Logon, of its answer, and of a Gateway command.

// LogonTerms are the terms that a client names in its Logon.
type LogonTerms struct {
	// Heartbeat is HeartBtInt (108), in seconds.
	Heartbeat uint16
	// NextExpected is the outbound sequence number that the client expects next; 0: it names none.
	NextExpected uint64
}

// SetLogonTerms packs the terms of a Logon.
func (c *Command) SetLogonTerms(t LogonTerms) { c.Seconds, c.NextIn = t.Heartbeat, t.NextExpected }

// LogonTerms unpacks the terms of a Logon.
func (c *Command) LogonTerms() LogonTerms { return LogonTerms{c.Seconds, c.NextIn} }

// LogonTimes gives a Logon its SendingTime, and the time of its arrival by the gateway's clock.
func (c *Command) LogonTimes(sent, arrived int64) { c.Expire, c.Trail = sent, arrived }

// SentAndArrived returns what LogonTimes has set.
func (c *Command) SentAndArrived() (sent, arrived int64) { return c.Expire, c.Trail }

// LogonAt gives a Logon its gateway. silent is the Epoch of the session's present connection if the
// gateway of that connection does not respond, else 0.
func (c *Command) LogonAt(gateway int, silent uint32) {
	c.SetGateway(gateway)
	c.MinQty = int64(silent)
}

// findsSilent reports whether a Logon says that the gateway of a connection does not respond.
func (c *Command) findsSilent(connection uint32) bool { return c.MinQty == int64(connection) }

// SetGateway names the gateway of a Gateway command, of a Logon, or of a gateway's own Tick.
func (c *Command) SetGateway(gateway int) { c.RefTag = uint16(gateway) }

// Gateway returns the gateway that SetGateway has named; 0: none.
func (c *Command) Gateway() int { return int(c.RefTag) }

// GatewayCommand makes a Gateway command, after which the gateway's command stream is as given.
func GatewayCommand(code byte, gateway int, after GatewayStream) Command {
	return Command{Kind: Gateway, Code: code, RefTag: uint16(gateway), InSeq: after.Number, NextIn: after.Offset}
}

func (c *Command) gatewayStream() GatewayStream {
	return GatewayStream{Number: c.InSeq, Offset: c.NextIn, Open: c.Code != GatewayCloses}
}

// setGateway names the gateway whose Logon the event answers.
func (e *Event) setGateway(gateway int) { e.Match = uint64(gateway) }

// ForOtherGateway reports whether the event answers a Logon of another gateway than the given one.
func (e *Event) ForOtherGateway(gateway int) bool {
	return (e.Kind == SessionMessageSent || e.Kind == CommandDropped) && e.Match != 0 && e.Match != uint64(gateway)
}

// FIXLogon is the content of the message that accepts a Logon of FIX.
type FIXLogon struct {
	// Heartbeat is HeartBtInt (108), in seconds.
	Heartbeat uint16
	// ResetAt is when the sequence numbers were last reset by the client's clock, ns since the Unix
	// epoch; 0: not known.
	ResetAt int64
	// TradeRequests is how many events with the Code CaptureBegins follow.
	TradeRequests int
}

func (e *Event) setFIXLogon(l FIXLogon) {
	e.Seconds, e.Price, e.LastQty = l.Heartbeat, l.ResetAt, int64(l.TradeRequests)
}

// FIXLogon unpacks a MsgLogon to a session of FIX.
func (e *Event) FIXLogon() FIXLogon { return FIXLogon{e.Seconds, e.Price, int(e.LastQty)} }

// StreamBegan returns the ResetAt of FIXLogon.
func (e *Event) StreamBegan() int64 { return e.FIXLogon().ResetAt }

// OUCHLogin is the content of the message that accepts a login of OUCH.
type OUCHLogin struct {
	// Carried is how many reports from before a reset the sequence period begins with.
	Carried int
	// DayStart is the sequence number at which the present day begins.
	DayStart uint64
}

func (e *Event) setOUCHLogin(l OUCHLogin) { e.Qty, e.LastQty = int64(l.Carried), int64(l.DayStart) }

// OUCHLogin unpacks a MsgLogon to a session of OUCH.
func (e *Event) OUCHLogin() OUCHLogin { return OUCHLogin{int(e.Qty), uint64(e.LastQty)} }
