package book

import "exchange/book/internal/clientid"

// ClientIDLen is the longest client order id, in bytes.
const ClientIDLen = clientid.Len

// ClientID is a client's own name for an order (FIX ClOrdID), padded with NULs on the right.
type ClientID [ClientIDLen]byte

// MakeClientID pads a text with NULs. It cuts a text that is longer than ClientIDLen.
func MakeClientID(text string) (id ClientID) {
	copy(id[:], text)
	return id
}

// Text returns the id up to its first NUL. The id of an OUCH order is no text: see Number.
func (id *ClientID) Text() string { return string(clientid.Bytes(id.raw())) }

func (id *ClientID) raw() *clientid.ID { return (*clientid.ID)(id) }

// textOnly returns the id without the bytes after its text, which a snapshot would not keep.
func textOnly(id *ClientID) (only ClientID) {
	copy(only[:], clientid.Bytes(id.raw()))
	return only
}
