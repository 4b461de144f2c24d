package eventloop

// The market's time steps when the hosts' clocks are corrected, and when an operator sets it. The
// protocols use one time for their timestamps and their timers. So a connection takes a step only
// at a tick, and notifies its adapter, which moves its timers along. An order pays nothing for it.

// Wall is the connection's time of day, ns since the Unix epoch.
func (c *Conn) Wall() int64 { return c.group.cfg.Steady() + c.ahead }

// AheadOf returns how far Wall is ahead of another connection's, ns. They differ for up to a tick
// after a step. The caller is in a step of one connection, and visits the other one.
func (c *Conn) AheadOf(other *Conn) int64 { return c.ahead - other.ahead }

// Tick has the adapter run its timers soon. Any goroutine may call it.
func (c *Conn) Tick() { c.signal(tick) }

// followClock takes a step of the time of day, if there was one.
func (c *Conn) followClock() {
	if c.group.cfg.Ahead == nil {
		return
	}
	by := c.group.cfg.Ahead() - c.ahead
	if by != 0 {
		c.ahead += by
		c.adapter.ClockStepped(by)
	}
}
