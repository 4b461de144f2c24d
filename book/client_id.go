package book

import "exchange/book/internal/clientid"

// ClientIDLen is the longest client order id, in bytes.
const ClientIDLen = clientid.Len

// ClientID is a client's own name for an order (FIX ClOrdID), padded with NULs on the right.
type ClientID [ClientIDLen]byte

func (id *ClientID) raw() *clientid.ID { return (*clientid.ID)(id) }

func idOf(text string) (id ClientID) {
	copy(id[:], text)
	return id
}

// text is an id up to its first NUL.
func text(id *ClientID) string { return string(clientid.Bytes(id.raw())) }

// textOnly is an id without what follows its text, which a snapshot would not keep.
func textOnly(id *ClientID) (only ClientID) {
	copy(only[:], text(id))
	return only
}
