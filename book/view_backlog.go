package book

import "exchange/book/internal/levels"

// Backlog describes a busy instrument: one whose matching goes on in later commands.
type Backlog struct {
	Instrument uint16
	// Participant owns the order that is being matched, or else has made the instrument busy; 0:
	// an operator or the calendar has.
	Participant uint16
	// Queued counts the triggered stops, the orders and the requests that wait for their turn.
	Queued int
}

// Backlogs appends the busy instruments, in the order in which they get their next pieces.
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

// HasAuctionWork reports whether an auction is under way, or may still have to wait for a backlog.
// The Ticks of PieceWithoutTrades finish that work.
func (m *Market) HasAuctionWork() bool {
	return len(m.venue.working) != 0 || m.nextBusy(false) >= 0
}

// withoutTrades is the Code of the Tick of PieceWithoutTrades.
const withoutTrades = 'W'

// PieceWithoutTrades returns a Tick that does a piece of all unfinished work except continuous
// matching. A leader proposes it while clients cannot cancel, from TurnsBehaviour on.
func PieceWithoutTrades() Command { return Command{Kind: Tick, Code: withoutTrades} }
