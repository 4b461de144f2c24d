package server

import (
	"slices"
	"time"

	"exchange/book"
	"exchange/internal/replicaapi"
)

// restPerEntry is the pause between two counts that nobody has asked for, in ns for each entry that
// a count visits. So counting takes the same small share of the time in a market of any size.
const restPerEntry = int64(100 * time.Microsecond)

// itemsNamed is how many items the status shows of a long list.
const itemsNamed = 10

// countedPhases has the number of instruments in each phase. Counting visits all instruments. So it
// is done when a fresh status is requested after a command that may change a phase, and otherwise
// at an interval that grows with the number of instruments.
type countedPhases struct {
	replicaapi.PhasesStatus
	at int64 // time of the last count, in monotonic ns
	// validAt is the index of the last command after which the count is known to be right.
	validAt uint64
}

// follow keeps the count valid across the Ticks of an idle market and a back office's commands.
func (c *countedPhases) follow(m *book.Market, cmd *book.Command, events []book.Event) {
	if c.validAt+1 == m.Index() && (cmd.Kind == book.Tick && len(events) == 0 || book.OnlyAboutCustomers(cmd)) {
		c.validAt++
	}
}

func (c *countedPhases) update(m *book.Market, now int64, wanted bool) {
	if now-c.at < int64(m.NumInstruments())*restPerEntry && (!wanted || c.validAt == m.Index()) {
		return
	}
	*c = countedPhases{replicaapi.PhasesStatus{Instruments: map[string]int{}}, now, m.Index()}
	var counts [len(replicaapi.PhaseNames)]int
	for i := range m.NumInstruments() {
		number := uint16(i + 1)
		switch in, s := m.Instrument(number), m.PhaseStatus(number); {
		case m.InstrumentEntry(number).Retired:
		case in.State == book.StateHalted:
			counts[len(counts)-1]++
		case m.Phase() != book.StartOfMarketHours: // between two days, no instrument takes orders
			counts[book.PhaseClosed]++
		default:
			counts[s.Phase]++
			if !s.NeedsOperator {
				continue
			}
			c.NeedOperator++
			if len(c.First) < itemsNamed {
				c.First = append(c.First, m.InstrumentEntry(number).Name)
			}
		}
	}
	for i, n := range counts {
		if n > 0 {
			c.Instruments[replicaapi.PhaseNames[i]] = n
		}
	}
}

// busyStatus counts the instruments with unfinished matching, for example of a large order, and
// lists those with the longest queues.
func busyStatus(m *book.Market) replicaapi.BusyStatus {
	all := m.Backlogs(nil)
	status := replicaapi.BusyStatus{Instruments: len(all)}
	slices.SortStableFunc(all, func(a, b book.Backlog) int { return b.Queued - a.Queued })
	for _, b := range all[:min(len(all), itemsNamed)] {
		in := replicaapi.BusyInstrument{Symbol: m.InstrumentEntry(b.Instrument).Name, Queued: b.Queued}
		if b.Participant != 0 {
			in.Participant = m.Participant(b.Participant)
		}
		status.Longest = append(status.Longest, in)
	}
	return status
}
