package book

// LogonAt gives a Logon its gateway. silent is the epoch of the session's present connection if the
// gateway of that connection does not respond, else 0.
func (c *Command) LogonAt(gateway int, silent uint32) {
	c.RefTag, c.MinQty = uint16(gateway), int64(silent)
}

// LogonTimes gives a Logon its SendingTime, and the time of its arrival by the gateway's clock.
func (c *Command) LogonTimes(sent, arrived int64) { c.Expire, c.Trail = sent, arrived }

// StreamBegan is, in the answer to a Logon of FIX, when the numbers were last reset by the client's
// clock, ns since the Unix epoch; 0: not known.
func (e *Event) StreamBegan() int64 { return e.Price }

// ForOtherGateway tells whether the event answers a Logon of another gateway than the given one.
func (e *Event) ForOtherGateway(gateway int) bool {
	return (e.Kind == SessionMessageSent || e.Kind == CommandDropped) && e.Match != 0 && e.Match != uint64(gateway)
}

// GatewayCommand makes a Gateway command, after which the gateway's stream is as given.
func GatewayCommand(code byte, gateway int, after GatewayStream) Command {
	return Command{Kind: Gateway, Code: code, RefTag: uint16(gateway), InSeq: after.Number, NextIn: after.Offset}
}

// Gateway is the gateway that a Gateway command or a Logon names; 0: none.
func (c *Command) Gateway() int { return int(c.RefTag) }
