package ledger

import "exchange/book"

// A takeover uses the lost site's places in the log again, and clients may hold the ids of rows
// that were made there. So a row's id adds to the place what takeovers have skipped of the order
// ids (Skipped). That is 0 until the first takeover, and the same in every replay.
// Within a Reader, ids are plain places.

// Skipped returns what the ids of the rows of a market's last command skip.
func Skipped(m *book.Market) uint64 { return book.LastOrderID(m) - m.Orders() }

// Jump says that the ids of rows add Skipped to the index, from the command First on.
type Jump struct{ First, Skipped uint64 }

// jumps are in the order of the commands.
type jumps []Jump

// at returns what the ids of a command's rows skip.
func (all jumps) at(index uint64) (skipped uint64) {
	for _, j := range all {
		if j.First <= index {
			skipped = j.Skipped
		}
	}
	return skipped
}

// place returns where an id lies in the log. That of a lost row lies just before the takeover:
// after all rows that were kept, and before all new ones.
func (all jumps) place(id ID) ID {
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
