package book

import "exchange/book/internal/state"

// Only the transfers of cluster versions 13 and 14 are added to the list in this file. Those
// versions remember only the newest transfer ids. Under later versions, the market and its
// snapshots still keep the list, but new ids go into the table in ledger_ids.go.

// bookedTransfers lets the market recognize a repeated transfer that was booked before the cluster
// version TurnsVersion. The field all has the newest of these transfers, oldest first. The field
// terms is derived from that list, and maps each transfer's id to the digest of its terms.
type bookedTransfers struct {
	all   []bookedTransfer
	terms map[transferID][8]byte
}

func (b *bookedTransfers) add(t bookedTransfer) {
	if b.terms == nil {
		b.terms = map[transferID][8]byte{}
	}
	if len(b.all) == KeptTransfers {
		delete(b.terms, b.all[0].id)
		b.all = b.all[1:]
	}
	b.all = append(b.all, t)
	b.terms[t.id] = t.terms
}

func (b *bookedTransfers) code(c *state.Codec) {
	for i := range state.Each[uint32](c, len(b.all), KeptTransfers, "transfers") {
		if !c.Reading {
			state.Value(c, &b.all[i-1])
			continue
		}
		var t bookedTransfer
		state.Value(c, &t)
		b.add(t)
	}
}
