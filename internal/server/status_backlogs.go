package server

import (
	"cmp"
	"slices"
	"time"

	"exchange/internal/replicaapi"
)

// shortestBacklog is how long a backlog must last before the status shows it. Shorter ones are the
// bursts of ordinary trading.
const shortestBacklog = time.Second

// backlogs lists the participants whose requests have been waiting longest at this replica.
func (r *Replica) backlogs(now int64) (all []replicaapi.Backlog) {
	for firm, b := range r.entry.Backlogs(now) {
		lasted := time.Duration(now - b.Since)
		if lasted >= shortestBacklog && firm != 0 && int(firm) <= r.market.NumParticipants() {
			all = append(all, replicaapi.Backlog{Participant: r.market.Participant(firm), Lasted: lasted, Queued: b.Queued})
		}
	}
	slices.SortFunc(all, func(a, b replicaapi.Backlog) int {
		return cmp.Or(cmp.Compare(b.Lasted, a.Lasted), cmp.Compare(a.Participant, b.Participant))
	})
	return all[:min(len(all), itemsNamed)]
}

// addBusyTimes sets for how long each instrument has been busy. The slice before has the busy
// instruments of the previous status, which is older by the time passed.
func addBusyTimes(busy, before []replicaapi.BusyInstrument, passed time.Duration) {
	for i := range busy {
		for _, old := range before {
			if old.Symbol == busy[i].Symbol {
				busy[i].Lasted = old.Lasted + passed
			}
		}
	}
}
