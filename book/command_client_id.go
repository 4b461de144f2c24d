package book

import "exchange/book/internal/clientid"

// ClientIDLen is the maximum length of a client order id, in bytes.
const ClientIDLen = clientid.Len

// ClientID is a client order id (FIX ClOrdID), padded with NUL bytes on the right.
type ClientID [ClientIDLen]byte

// MakeClientID returns text as a ClientID. It truncates a text that is longer than ClientIDLen.
func MakeClientID(text string) (id ClientID) {
	copy(id[:], text)
	return id
}

// Text returns the id up to its first NUL byte. The id of an OUCH order is binary, so use the
// method Number for such an id.
func (id *ClientID) Text() string {
	if id[0] == 0 {
		return "" // fast path: each turn of a leader asks for an id that is empty all day
	}
	return string(clientid.Bytes(id.raw()))
}

func (id *ClientID) raw() *clientid.ID { return (*clientid.ID)(id) }

// textOnly returns a copy of the id in which all bytes after the first NUL byte are 0. Snapshots
// store only the text of an id, so other bytes would be lost in a restore.
func textOnly(id *ClientID) (only ClientID) {
	copy(only[:], clientid.Bytes(id.raw()))
	return only
}
