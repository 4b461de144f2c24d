package book

import "exchange/book/internal/levels"

// Backlog describes a busy instrument, which is an instrument whose matching continues in later
// commands.
type Backlog struct {
	Instrument uint16
	// Participant is the owner of the instrument's first order that waits to be matched. If no
	// order waits, it is the participant whose request began the unfinished matching, or 0 if an
	// operator or the calendar began it.
	Participant uint16
	// Queued counts the triggered stops, orders and requests that wait in the instrument.
	Queued int
}

// Backlogs appends a Backlog to dst for each instrument with unfinished matching. The instruments
// take turns to continue their matching, and are listed in the present order of that queue.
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

// HasAuctionWork reports whether the market has unfinished matching outside continuous trading,
// such as an auction whose fills take several commands. The leader can finish that work without any
// continuous trading, by proposing the Ticks from PieceWithoutTrades.
func (m *Market) HasAuctionWork() bool {
	return len(m.venue.working) != 0 || m.nextBusy(false) >= 0
}

// withoutTrades is the Code of the Tick that PieceWithoutTrades returns.
const withoutTrades = 'W'

// PieceWithoutTrades returns a Tick that does the next batch of the market's unfinished work,
// except continuous matching. From cluster version 15 (TurnsVersion) on, the leader proposes this
// Tick while it makes clients' commands wait. Resting orders then do not trade in continuous
// matching while their owners cannot cancel them.
func PieceWithoutTrades() Command { return Command{Kind: Tick, Code: withoutTrades} }
