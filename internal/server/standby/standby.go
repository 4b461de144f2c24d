// Package standby calculates how much data would be lost if another site took over. The leader
// knows up to which entry each member has the log on disk, and a Watch knows when each entry was
// applied. The leader learns of the members' progress with a short delay, so the real loss is at
// most what this package reports.
package standby

import (
	"slices"
	"sort"

	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/internal/replicaapi"
)

// mostSamples is how many samples a Watch keeps. When the Watch is full, it drops every second
// sample from the older half.
const mostSamples = 2048

// Watch remembers when entries were applied. Only one goroutine may use it. The zero value is ready
// to use.
type Watch struct{ samples []sample }

// sample has the index of the last applied entry at one moment, and that moment in monotonic ns.
type sample struct {
	index uint64
	at    int64
}

// Note records the index of the last applied entry, together with the current monotonic time in ns.
func (w *Watch) Note(applied uint64, now int64) {
	if n := len(w.samples); n > 0 && w.samples[n-1].index >= applied {
		w.samples = w.samples[:w.after(applied-min(applied, 1))]
	}
	if len(w.samples) == mostSamples {
		for i := range mostSamples / 4 {
			w.samples[i] = w.samples[2*i]
		}
		w.samples = slices.Delete(w.samples, mostSamples/4, mostSamples/2)
	}
	w.samples = append(w.samples, sample{applied, now})
}

// after returns the position of the first sample whose entry is after index, or the number of
// samples if there is none.
func (w *Watch) after(index uint64) int {
	return sort.Search(len(w.samples), func(i int) bool { return w.samples[i].index > index })
}

// Sites returns how far each site lags behind the leader, as of the last call of Note. It leaves
// out the leader's own site, and members that have no site.
func (w *Watch) Sites(members []config.Member, leader int, disks []replica.Disk) (all []replicaapi.Standby) {
	own := slices.IndexFunc(members, func(m config.Member) bool { return m.ID == leader })
	if own < 0 || len(w.samples) == 0 {
		return nil
	}
	for _, m := range members {
		if m.Site == "" || m.Site == members[own].Site {
			continue
		}
		at := slices.IndexFunc(all, func(s replicaapi.Standby) bool { return s.Site == m.Site })
		if at < 0 {
			at, all = len(all), append(all, replicaapi.Standby{Site: m.Site})
		}
		all[at].Members = append(all[at].Members, m.ID)
		if i := slices.IndexFunc(disks, func(d replica.Disk) bool { return d.ID == m.ID }); i >= 0 {
			all[at].Stored = max(all[at].Stored, disks[i].Stored)
		}
	}
	last := w.samples[len(w.samples)-1]
	for i := range all {
		s := &all[i]
		s.LagEntries = last.index - min(s.Stored, last.index)
		s.Lag = last.at - w.samples[max(w.after(s.Stored)-1, 0)].at
		s.Older = s.Stored < w.samples[0].index
	}
	return all
}
