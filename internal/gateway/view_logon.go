package gateway

import "exchange/book"

// logonWait is what a gateway tells the leader about the client of a Logon command. The market does
// not read these values.
type logonWait struct {
	// The field waited is a lower bound for the time from the logon's arrival at the host until the
	// gateway submitted the command, in ns.
	waited int64
	// The field left is true if the client had closed its side of the connection when the gateway
	// submitted the command.
	left bool
	// The field movesFrom is the id of the silent replica that the client was told to leave, or 0.
	movesFrom int
}

// storeIn stores w in the fields StopPrice, Display and Instrument, which a Logon command does not
// otherwise use.
func (w logonWait) storeIn(c *book.Command) {
	c.StopPrice, c.Display, c.Instrument = w.waited, 0, uint16(w.movesFrom)
	if w.left {
		c.Display = 1
	}
}

// logonWaitOf returns the values that storeIn has stored.
func logonWaitOf(c *book.Command) logonWait {
	return logonWait{waited: c.StopPrice, left: c.Display != 0, movesFrom: int(c.Instrument)}
}

// MovesFrom returns the id of the silent replica that the client of a Logon was told to leave. It
// returns 0 for any other Logon.
func MovesFrom(logon *book.Command) int { return logonWaitOf(logon).movesFrom }
