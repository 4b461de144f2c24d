package client

import (
	"exchange/connect"
	"exchange/fix"
	"exchange/ouch"
)

// These are short names for the types of package connect.
type (
	Client      = connect.Session[*fix.Initiator]
	OUCHClient  = connect.Session[*ouch.Initiator]
	Options     = connect.Options
	Credentials = connect.Credentials
)

// New returns a FIX client. Run connects it.
func New(o Options) *Client { return connect.NewFIX(o) }

// NewOUCH returns an OUCH client. Run connects it. Our tools keep no state, so the client gets only
// new reports, unless Options.Number asks for earlier ones.
func NewOUCH(o Options) *OUCHClient {
	o.AdoptNumbers = true
	return connect.NewOUCH(o)
}

// OUCHOrder returns an EnterOrder or ReplaceOrder for a visible day order. The caller adds side and
// symbol, or the number of the order that is replaced.
func OUCHOrder(kind ouch.RequestType, clOrdID string, qty uint32, price uint64) ouch.Request {
	return ouch.Request{
		Type: kind, ClOrdID: ouch.MakeClOrdID(clOrdID), Quantity: qty, Price: price, TimeInForce: ouch.TIFDay,
		Display: ouch.DisplayVisible, Capacity: ouch.CapacityPrincipal, Sweep: 'N', Cross: ouch.CrossNone,
	}
}

// InChannel returns the request as one of a channel (UserRefIdx). Channel 0 needs no tag.
func InChannel(q ouch.Request, channel uint8) *ouch.Request {
	if channel != 0 {
		q.Tags.Set(ouch.TagUserRefIdx, uint64(channel))
	}
	return &q
}
