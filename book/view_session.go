package book

// Receipt says what a client has received: all that its connection has written up to the number To.
// From is the lowest number that the connection has written, also in a resend.
type Receipt struct{ From, To uint64 }

// Confirm adds a receipt to a Disconnect or a SessionMessage. It counts until the session's next
// Logon, also when the connection is closed. On a Logon that resets the numbers inside a
// connection, only From counts. Rules before version 11 ignore a receipt.
func (c *Command) Confirm(r Receipt) { c.Qty, c.Price = int64(r.From), int64(r.To) }

func (c *Command) receipt() Receipt { return Receipt{From: uint64(c.Qty), To: uint64(c.Price)} }
