package server

import (
	"slices"
	"time"

	"exchange/book"
	"exchange/internal/replicaapi"
)

// countedPhases has the number of instruments in each phase. Counting visits all instruments. So it
// is done when a fresh status is requested, and otherwise at an interval that grows with the number
// of instruments.
type countedPhases struct {
	replicaapi.PhasesStatus
	at int64 // time of the last count, in monotonic ns
}

func (c *countedPhases) update(m *book.Market, now int64, wanted bool) {
	if now-c.at < int64(m.NumInstruments())*int64(50*time.Microsecond) && !wanted {
		return
	}
	*c = countedPhases{replicaapi.PhasesStatus{Instruments: map[string]int{}}, now}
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
			if len(c.First) < differencesNamed {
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
	for _, b := range all[:min(len(all), differencesNamed)] {
		in := replicaapi.BusyInstrument{Symbol: m.InstrumentEntry(b.Instrument).Name, Queued: b.Queued}
		if b.Participant != 0 {
			in.Participant = m.Participant(b.Participant)
		}
		status.Longest = append(status.Longest, in)
	}
	return status
}
