package book

import (
	"exchange/book/internal/clientid"
	"exchange/book/internal/levels"
)

// In a large market, ApplyAll prefetches the memory that the next commands will need. Each command
// goes through the four prefetch steps of internal/levels/lookahead.go.
const (
	// These constants say how many commands in advance each of the four prefetch steps runs. The
	// time between two steps is a little longer than a read from main memory.
	aheadIDs   = 14
	aheadOrder = 10
	aheadChain = 7
	aheadLevel = 4
	// aheadRing is the length of the ring buffer Market.ahead, which has an entry for each command
	// that is being prefetched.
	aheadRing = 16
	// ApplyAll prefetches only if at least aheadFrom orders are open. A smaller market stays in
	// the processor's second-level cache, although a replica's reports pass through it too.
	aheadFrom = 1 << 11
	// aheadFewest is the smallest batch of commands for which prefetching helps. A smaller batch is
	// finished before the prefetched data arrives.
	aheadFewest = 4
)

// lookAhead runs the prefetch steps that are due before commands[i] is applied.
func (m *Market) lookAhead(commands []Command, i int) {
	if i == 0 {
		for at := range uint(aheadIDs) {
			m.lookAheadAt(commands, at)
		}
	}
	m.lookAheadAt(commands, uint(i)+aheadIDs)
}

// lookAheadAt runs prefetch step 1 for commands[at], and steps 2 to 4 for the earlier commands that
// are ready for them.
func (m *Market) lookAheadAt(commands []Command, at uint) {
	n := uint(len(commands))
	if at < n {
		m.foreseeIDs(&commands[at], &m.ahead[at%aheadRing])
	}
	if t := m.details; t.recent != nil && t.view.Load().isLarge() {
		t.lookAheadAt(commands, at)
	}
	if k := at - (aheadIDs - aheadOrder); k < n {
		m.orders.ForeseeOrder(&m.ahead[k%aheadRing])
	}
	if k := at - (aheadIDs - aheadChain); k < n {
		m.orders.ForeseeNext(&m.ahead[k%aheadRing])
	}
	if k := at - (aheadIDs - aheadLevel); k < n {
		m.orders.ForeseeNeighbours(&m.ahead[k%aheadRing])
	}
}

// foreseeIDs is prefetch step 1. It prefetches the hash table entries for the command's client
// order ids.
func (m *Market) foreseeIDs(c *Command, a *levels.Ahead) {
	*a = (levels.Ahead{})
	switch c.Kind {
	case Enter:
		a.Hash, a.Enters = clientid.ChainHash(c.Session, c.ClientID.raw()), m.ref.Has(c.Instrument) && c.Side <= Sell
		a.Instrument, a.Side, a.Price, a.AnyPrice = c.Instrument, uint8(c.Side), c.Price, unpriced.has(c.Type)
	case Cancel, Replace, Reduce:
		a.Hash, a.Names = clientid.ChainHash(c.Session, c.OrigID.raw()), true
	default:
		return
	}
	m.orders.ForeseeChains(a)
	if c.Protocol != OUCH {
		m.ids.Foresee(c.Session, c.ClientID.raw())
	}
}
