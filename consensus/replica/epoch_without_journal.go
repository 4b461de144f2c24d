package replica

import (
	"fmt"
	"net/http"
	"time"

	"exchange/consensus/replica/epoch"
	"exchange/internal/planted"
)

// A replica without a journal takes no part in the agreement on epochs, but it connects only to the
// memory of its own epoch. So it adopts the epoch that the voters run in, and passes that on to
// others. If the voters begin a later epoch, it joins again, or stops if it has a state already.

// offerToFound lets Config.Found count for a directory that has had starts, but holds no state. The
// replica then acts as with an empty directory, except that it waits for all voters: one that does
// not answer may have the state.
func (r *Replica) offerToFound() {
	if c := &r.cfg; c.Found && c.Journal == "" && r.start.used && !planted.Bug("a used directory never founds") {
		r.foundsAgain, r.start.used, c.Found = true, false, false
	}
}

// runsIn returns the epoch of the loop; the zero value: it is not known. Only the loop may call it.
func (r *Replica) runsIn() epoch.Epoch {
	if e := r.adopted.Load(); e != nil {
		return *e
	}
	return r.members.epoch
}

// votersEpoch returns the latest epoch that another voter runs in; nil: none knows one.
func (r *Replica) votersEpoch() (latest *epoch.Epoch) {
	client := r.cfg.httpClient(askTimeout, 0)
	defer client.CloseIdleConnections()
	others := Membership{Members: r.others()}
	for _, v := range r.askVoters(client, others) {
		if m, answers := others.Member(v.ID); answers && v.Configured == "" {
			v.Epoch = r.epochOfEarlierProgram(client, m)
		}
		if v.Epoch != nil && (latest == nil || laterEpoch(v.Epoch, latest)) {
			latest = v.Epoch
		}
	}
	return latest
}

// epochOfEarlierProgram returns the epoch that a voter runs in; nil: it knows none. An earlier
// program names it only in the agreement, so this replica asks like one with an empty directory.
func (r *Replica) epochOfEarlierProgram(client *http.Client, m Member) *epoch.Epoch {
	list := r.Members()
	ask := epoch.Message{Kind: epoch.Ask, From: r.cfg.ID, To: m.ID, Info: epoch.Info{Seats: list.Seats(), List: list.Version}}
	for _, answer := range r.cfg.deliver(client, m, ask) {
		// Without a journal it only repeats the question's epoch. It refuses no other cluster.
		if i := answer.Info; answer.From == m.ID && i.Runs && i.Log > 0 && r.CheckCluster(idOf(i.Begun.Founded)) == nil &&
			!planted.Bug("an earlier program names no epoch") {
			return &i.Begun
		}
	}
	return nil
}

func laterEpoch(e, than *epoch.Epoch) bool {
	if e.History != than.History {
		return e.History > than.History
	}
	return e.Number > than.Number
}

// adoptEpoch chooses the memory that a learner without a journal connects to.
func (r *Replica) adoptEpoch() {
	if !r.start.learner || planted.Bug("a replica without a journal knows no epoch") {
		return
	}
	if e := r.votersEpoch(); e != nil {
		r.adopted.Store(e)
		r.cfg.epoch = e.Memory()
	}
}

// adoptedMemory is Epoch.Memory of a replica without a journal. Any goroutine may call it.
func (r *Replica) adoptedMemory() uint64 {
	if e := r.adopted.Load(); e != nil {
		return e.Memory()
	}
	return 1
}

// followEpoch makes a replica without a journal leave an epoch that the voters have left.
func (r *Replica) followEpoch() {
	theirs, own := r.votersEpoch(), r.adopted.Load()
	if theirs == nil || theirs.Memory() == r.adoptedMemory() || own != nil && !laterEpoch(theirs, own) {
		return
	}
	r.Do(func() {
		switch {
		case r.adopted.Load() != own: // it has joined again meanwhile
		case r.applied.Index > 0:
			r.Fail(fmt.Errorf("replica %d stops: the voters have continued from their journals, and it has no journal to compare "+
				"its state with. Start it again, and it takes their state", r.cfg.ID))
		default:
			r.leaving.Store(true)
		}
	})
}

// leaveUnjournaled is leave for a replica that has neither a journal nor a state.
func (r *Replica) leaveUnjournaled() error {
	r.running.Store(false)
	r.streams.leave()
	r.lead = lead{}
	r.endLife()
	for r.fetching.Load() {
		select {
		case q := <-r.requests:
			q.refuse()
		case <-time.After(time.Millisecond):
		}
	}
	_ = r.provider.Close()
	r.provider, r.start.used = nil, true
	r.leaving.Store(false)
	r.status.Store(nil)
	return nil
}
