package server

import (
	"encoding/binary"
	"fmt"
	"io"

	"exchange/book"
	"exchange/consensus/replica"
	"exchange/internal/replicaapi"
	"exchange/marketdata/bulk"
)

// rebuiltMarket is a second market that an earlier snapshot and the journal bring to the position
// of a stateCopy, while the replica's own market goes on. The rest of a state needs no such copy:
// it is small, or only grows.
type rebuiltMarket struct {
	of          *stateCopy
	index, hash uint64 // of the replica's own market at that position
	market      *book.Market
	events      []book.Event
	work        bulk.Work
}

// HasClients tells whether FIX or OUCH clients are connected here.
func (r *Replica) HasClients() bool {
	fix, ouch := r.entry.Connections()
	return fix+ouch > 0
}

// Rebuild lets go of the replica's own market.
func (s *stateCopy) Rebuild() replica.Rebuilt {
	defer s.r.copying.Add(-1)
	return &rebuiltMarket{of: s, index: s.source.Index(), hash: s.source.StreamHash()}
}

// Restore reads the market, which a state begins with.
func (b *rebuiltMarket) Restore(state io.Reader) (err error) {
	defer panicAsError(&err)
	var length uint64
	if err := binary.Read(state, binary.LittleEndian, &length); err != nil {
		return err
	}
	length &^= withHeld
	if from, knows := state.(interface{ Len() int }); knows && length > uint64(from.Len()) {
		return io.ErrUnexpectedEOF
	}
	snapshot := make([]byte, length)
	if _, err := io.ReadFull(state, snapshot); err != nil {
		return err
	}
	if spare := b.of.r.renewed.Swap(nil); spare != nil {
		b.market, err = book.RestoreInto(spare, snapshot)
	} else {
		b.market, err = book.RestoreMarket(b.of.r.host.limits, snapshot)
	}
	return err
}

// Apply executes an entry, and drops its events.
func (b *rebuiltMarket) Apply(payload []byte) (err error) {
	defer panicAsError(&err)
	var c [1]book.Command
	for len(payload) > 0 {
		c[0] = book.Command{}
		n, err := book.DecodeCommand(payload, &c[0])
		if err != nil {
			return err
		}
		b.events, payload = b.market.ApplyInParts(c[:], b.events, dropEvents), payload[n:]
	}
	b.work.Pace()
	return nil
}

func dropEvents(*book.Command, []book.Event) {}

// Copy copies the second market, and gives its memory back.
func (b *rebuiltMarket) Copy() error {
	m := b.market
	if m.Index() != b.index || m.StreamHash() != b.hash {
		return fmt.Errorf("the journal leads to command %d with the hash %s, the market was at command %d with %s",
			m.Index(), replicaapi.HashText(m.StreamHash()), b.index, replicaapi.HashText(b.hash))
	}
	b.of.market, _ = m.CopyUnless(func() bool { b.work.Pace(); return false })
	if b.market = nil; m.Large() {
		b.of.r.renewed.Store(m.Renewed())
	}
	return nil
}
