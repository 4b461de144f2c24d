package book

import "exchange/book/internal/state"

// Only the transfers of cluster versions 13 and 14 reach this file. Those versions remember only the
// newest ids (keepsTransferIDs). A market keeps that list under later versions, and so do its
// snapshots, but it adds new ids to ledger_ids.go's table.

// bookedTransfers are the newest transfers from before TurnsBehaviour, the oldest first. terms is
// derived.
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
	b.all, b.terms[t.id] = append(b.all, t), t.terms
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
