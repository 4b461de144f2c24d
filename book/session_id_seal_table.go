package book

import "exchange/book/internal/clientid"

// IDTable is a table of client ids with what became of their orders. One that Market.Sealed has
// given may be read by any goroutine between Hold and Release.
type IDTable clientid.Table

func (t *IDTable) table() *clientid.Table { return (*clientid.Table)(t) }

// NewIDTable makes an empty one.
func NewIDTable(l Limits) *IDTable { return (*IDTable)(clientid.NewTable(l.clamp().ids(), nil)) }

// Hold keeps the market from using the table again. The first call must come before the market
// applies another command.
func (t *IDTable) Hold() { t.table().Hold(1) }

// Release ends a Hold.
func (t *IDTable) Release() { t.table().Hold(-1) }

// Mark tells the table from all others. It is the same on every replica.
func (t *IDTable) Mark() uint64 { return t.table().Mark() }

// Len returns how many ids it has.
func (t *IDTable) Len() int { return t.table().Len() }

// IDFamily stands for up to 64 ids of a session that differ only at their end.
type IDFamily struct {
	Lo uint64
	Hi uint32
}

// IDKey stands for one id of a session.
type IDKey struct {
	Family IDFamily
	Member uint8
}

// KeyOf returns the key of an id that is not empty.
func KeyOf(session uint16, id *ClientID) IDKey { return publicKey(clientid.MakeKey(session, id.raw())) }

func publicKey(k clientid.Key) IDKey { return IDKey{IDFamily{k.Lo, k.Hi}, k.Member} }

// Families returns how many families the table has; they are numbered from 0.
func (t *IDTable) Families() int { return t.table().Families() }

// Family returns one.
func (t *IDTable) Family(i int) (f IDFamily) {
	f.Lo, f.Hi = t.table().Family(i)
	return f
}

// EachOf calls f for the members of a family that the market has no more.
func (t *IDTable) EachOf(family int, f func(member uint8, r IDRecord)) {
	t.table().EachOf(family, func(member uint8, o clientid.Outcome) { f(member, recordOf(o)) })
}

// Find returns what the table knows of an id, if the market has it no more.
func (t *IDTable) Find(k IDKey) (r IDRecord, found bool) {
	o, found := t.table().Record(clientid.Key{Lo: k.Family.Lo, Hi: k.Family.Hi, Member: k.Member})
	return recordOf(o), found
}
