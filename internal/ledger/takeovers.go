package ledger

import "exchange/book"

// When a second site takes over, it reuses the command indexes that were lost with the first site.
// Clients may still hold the ids of the lost rows, so new rows must not get the same ids. A
// takeover also skips a range of order ids, and a row's id adds the number of skipped order ids to
// its command index. This offset is 0 until the first takeover, and is the same in every replay.
// Internally, a Reader works with raw ids, which lack the offset.

// Skipped returns the offset that takeovers add to the row ids of the market's last command.
func Skipped(m *book.Market) uint64 { return book.LastOrderID(m) - m.Orders() }

// Jump records a takeover's effect on row ids: from the command with the index First on, a row's id
// is its command index plus Skipped.
type Jump struct{ First, Skipped uint64 }

// jumps lists the jumps of all takeovers, the oldest first.
type jumps []Jump

// at returns the offset for the row ids of the command with the given index.
func (all jumps) at(index uint64) (skipped uint64) {
	for _, j := range all {
		if j.First <= index {
			skipped = j.Skipped
		}
	}
	return skipped
}

// rawID removes the takeover offset from a row id that a client has sent. The id of a lost row maps
// to the point of the takeover, which is after all surviving rows and before all new rows.
func (all jumps) rawID(id ID) ID {
	var skipped uint64
	for _, j := range all {
		if id.Index-skipped < j.First {
			break
		} else if id.Index < j.First+j.Skipped {
			return ID{j.First, 0}
		}
		skipped = j.Skipped
	}
	return ID{id.Index - skipped, id.Part}
}
