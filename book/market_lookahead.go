package book

import (
	"exchange/book/internal/clientid"
	"exchange/book/internal/levels"
)

// ApplyAll prefetches for the commands behind the present one, in the four steps of
// internal/levels/lookahead.go.
const (
	// How many commands before its turn a command takes each step: about as long as memory takes to
	// answer, and some more.
	aheadIDs   = 14
	aheadOrder = 10
	aheadChain = 7
	aheadLevel = 4
	// aheadRing is how many commands are under way at a time, at most.
	aheadRing = 16
	// aheadFrom is how many orders rest in a market that is worth it: smaller ones lie in the
	// second-level cache.
	aheadFrom = 1 << 14
	// aheadFewest is how many commands are worth it: fewer are done before memory has answered.
	aheadFewest = 4
)

// lookAhead takes each step for the command whose turn that is, when commands[i] is to be applied.
func (m *Market) lookAhead(commands []Command, i int) {
	if i == 0 {
		for at := range uint(aheadIDs) {
			m.lookAheadAt(commands, at)
		}
	}
	m.lookAheadAt(commands, uint(i)+aheadIDs)
}

// lookAheadAt takes the steps that fall due when commands[at] takes the first one.
func (m *Market) lookAheadAt(commands []Command, at uint) {
	n := uint(len(commands))
	if at < n {
		m.foreseeIDs(&commands[at], &m.ahead[at%aheadRing])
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

// foreseeIDs is step 1.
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
