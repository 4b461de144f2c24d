package book

import "unsafe"

// Command brings them into force.
func (b Bounds) Command() Command {
	return Command{Kind: SetBounds, Qty: int64(b.Orders), Price: int64(b.ClientIDs), StopPrice: int64(b.PriceNodes)}
}

// Command is the Recall of a session's id.
func (r *IDRecord) Command(session uint16, id *ClientID) Command {
	c := Command{Kind: Recall, Session: session, ClientID: *id, NextIn: r[7]}
	*c.priceToExpire() = [7]uint64(r[:])
	return c
}

func (c *Command) priceToExpire() *[7]uint64 { return (*[7]uint64)(unsafe.Pointer(&c.Price)) }

// recallPast is the Code of a Recall from the tables of Market.ForgottenInPast.
const recallPast = 'P'

// PastCommand is Command for a record of those tables.
func (r *IDRecord) PastCommand(session uint16, id *ClientID) Command {
	c := r.Command(session, id)
	c.Code = recallPast
	return c
}
