package book

import "exchange/book/internal/clientid"

// IDTable is a table of client order ids, with the outcomes of their orders. Market.Sealed returns
// a table that takes no more ids. Any goroutine may read such a table, between Hold and Release.
type IDTable clientid.Table

func (t *IDTable) table() *clientid.Table { return (*clientid.Table)(t) }

// NewIDTable returns an empty table for a market with the given limits.
func NewIDTable(l Limits) *IDTable { return (*IDTable)(clientid.NewTable(l.clamp().ids(), nil)) }

// Hold keeps the market from reusing the table's memory until Release is called. The first Hold
// must come before the market applies another command.
func (t *IDTable) Hold() { t.table().Hold(1) }

// Release ends a Hold.
func (t *IDTable) Release() { t.table().Hold(-1) }

// Mark returns the value that identifies a sealed table, which is a table that takes no more ids.
// The value is the same on every replica.
func (t *IDTable) Mark() uint64 { return t.table().Mark() }

// Len returns the count of ids in the table.
func (t *IDTable) Len() int { return t.table().Len() }

// IDFamily identifies a group of up to 64 client order ids of one session, which differ only in
// their last characters.
type IDFamily struct {
	Lo uint64
	Hi uint32
}

// IDKey identifies one client order id of a session, by its family and its position in that family.
type IDKey struct {
	Family IDFamily
	Member uint8
}

// KeyOf returns the key of a session's client order id. The id must not be empty.
func KeyOf(session uint16, id *ClientID) IDKey { return publicKey(clientid.MakeKey(session, id.raw())) }

func publicKey(k clientid.Key) IDKey { return IDKey{IDFamily{k.Lo, k.Hi}, k.Member} }

// Families returns the count of IDFamily groups in the table. Their indexes begin at 0.
func (t *IDTable) Families() int { return t.table().Families() }

// Family returns the table's group of similar ids that has the index i.
func (t *IDTable) Family(i int) (f IDFamily) {
	f.Lo, f.Hi = t.table().Family(i)
	return f
}

// EachOf calls f for each id in the IDFamily with the given index, and passes the record to store
// on disk. It skips the ids that have moved to the market's next table, as those of open orders do.
func (t *IDTable) EachOf(family int, f func(member uint8, r IDRecord)) {
	t.table().EachOf(family, func(member uint8, o clientid.Outcome) { f(member, recordOf(o)) })
}

// Find returns the record to store on disk for an id. found is false if the table does not have the
// id, or if the id has moved to the market's next table, as that of an open order does.
func (t *IDTable) Find(k IDKey) (r IDRecord, found bool) {
	o, found := t.table().Record(clientid.Key{Lo: k.Family.Lo, Hi: k.Family.Hi, Member: k.Member})
	return recordOf(o), found
}
