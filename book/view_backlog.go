package book

import "exchange/book/internal/levels"

// Backlog describes a busy instrument, which is an instrument whose matching continues in later
// commands.
type Backlog struct {
	Instrument uint16
	// Participant is the owner of the order that is being matched. If there is no such order, it is
	// the participant whose request began the unfinished matching, or 0 if an operator or the
	// calendar began it.
	Participant uint16
	// Queued counts the triggered stops, orders and requests that wait in the instrument.
	Queued int
}

// Backlogs appends a Backlog to dst for each instrument with unfinished matching, in the order in
// which the market will continue their matching.
func (m *Market) Backlogs(dst []Backlog) []Backlog {
	for _, number := range m.matching.busy {
		number = m.ref.Current(number)
		b, ladders := &m.venue.of[number].backlog, m.orders.Of(number)
		view := Backlog{Instrument: number, Participant: b.owner, Queued: b.line.len}
		if slot := m.orders.firstQueued(number); slot != 0 {
			view.Participant = m.sessions.All[m.order(slot).Session].Participant
		}
		for _, queue := range [...]int{levels.Elected, levels.Arrived} {
			view.Queued += int(m.orders.Level(ladders[queue].Best).Count)
		}
		dst = append(dst, view)
	}
	return dst
}

// HasAuctionWork reports whether an auction is being executed, or an instrument outside continuous
// trading has unfinished matching. The Ticks that PieceWithoutTrades returns are enough to finish
// that work.
func (m *Market) HasAuctionWork() bool {
	return len(m.venue.working) != 0 || m.nextBusy(false) >= 0
}

// withoutTrades is the Code of the Tick that PieceWithoutTrades returns.
const withoutTrades = 'W'

// PieceWithoutTrades returns a Tick that does the next batch of the market's unfinished work,
// except continuous matching. From cluster version 15 (TurnsBehaviour) on, the leader proposes this
// Tick while clients cannot cancel their orders.
func PieceWithoutTrades() Command { return Command{Kind: Tick, Code: withoutTrades} }
