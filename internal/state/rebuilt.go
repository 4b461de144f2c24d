package state

import (
	"fmt"
	"io"
	"slices"

	"exchange/book"
	"exchange/consensus/replica"
	"exchange/marketdata/bulk"
)

// rebuiltMarket is a second market that an earlier snapshot and the journal bring to the position
// of a Copy, while the replica's own market goes on. The rest of a state needs no such copy: it is
// small, or only grows.
type rebuiltMarket struct {
	of          *Copy
	index, hash uint64 // of the replica's own market at that position
	market      *book.Market
	executor    Executor
	work        bulk.Work
}

// Rebuild lets go of the replica's own market.
func (s *Copy) Rebuild() replica.Rebuilt {
	defer s.source.Memory.copies.Add(-1)
	return &rebuiltMarket{of: s, index: s.source.Market.Index(), hash: s.source.Market.StreamHash()}
}

// Restore reads the market of a snapshot.
func (b *rebuiltMarket) Restore(snapshot io.Reader) (err error) {
	defer PanicAsError(&err)
	market, size, err := OpenMarket(snapshot)
	if err != nil {
		return err
	}
	if from, knows := snapshot.(interface{ Len() int }); knows && size > int64(from.Len()) {
		return io.ErrUnexpectedEOF
	}
	section := make([]byte, size)
	for piece := range slices.Chunk(section, pacedPiece) {
		if _, err := io.ReadFull(market, piece); err != nil {
			return err
		}
		b.pace()
	}
	empty := b.of.source.Memory.TakeSpare()
	if limits := b.of.source.Limits; empty == nil {
		Reserve(limits, func() { empty = book.NewMarket(limits) })
	}
	b.market, err = book.RestoreUnless(empty, section, b.pace)
	return err
}

// pacedPiece is how many bytes of a snapshot are read without a pause.
const pacedPiece = 128 << 10

// pace leaves the processor to the loop from time to time. It never stops the work.
func (b *rebuiltMarket) pace() (stop bool) {
	b.work.Pace()
	return false
}

// Apply executes an entry, and drops its events.
func (b *rebuiltMarket) Apply(payload []byte) (err error) {
	defer PanicAsError(&err)
	err = b.executor.Execute(b.market, payload, func(*book.Command, []book.Event) {})
	b.work.Pace()
	return err
}

// Copy copies the second market, and gives its memory back.
func (b *rebuiltMarket) Copy() error {
	m := b.market
	if m.Index() != b.index || m.StreamHash() != b.hash {
		return fmt.Errorf("the journal leads to command %d with the hash %016x, the market was at command %d with %016x",
			m.Index(), m.StreamHash(), b.index, b.hash)
	}
	b.of.market, _ = m.CopyUnless(b.pace)
	b.market = nil
	b.of.source.Memory.keep(m)
	return nil
}
