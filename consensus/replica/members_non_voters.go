package replica

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"exchange/consensus"
	"exchange/internal/planted"
	"exchange/rdmaio"
)

// A member without a vote (Member.NonVoter) differs from a voter in this package as follows:
//
//   - It always starts as a learner, and no voter waits for it at a start or a restart.
//   - It takes no part in the agreement on epochs, and joins each epoch when that lives.
//   - It releases what the leader has released (durability_release.go). Its own journal promises nothing,
//     because the voters continue without it.
//   - Nobody takes a state from it: it may have outlived its cluster.
//
// Configurations that disagree about the voters could make two clusters of one. So members with
// other voters do not work together (packages consensus and epoch), a journal is not opened with
// other voters than it had (hasAll), and no cluster begins beside a voter of others (awaitSeats).
// After a change of members, the log says who votes (members.go).

// Seats returns the members that vote.
func (c *Config) Seats() (s consensus.Seats) {
	for _, m := range c.Members {
		if !m.NonVoter {
			s = s.With(m.ID)
		}
	}
	return s
}

// votes tells whether this replica has a seat by the known list.
func (r *Replica) votes() bool { return r.Members().votes(r.cfg.ID) }

// others lists the other members of the known list.
func (r *Replica) others() []Member {
	return slices.DeleteFunc(slices.Clone(r.Members().Members), func(m Member) bool { return m.ID == r.cfg.ID })
}

func (c *Config) nonVoters() (ids []rdmaio.NodeID) {
	for _, m := range c.Members {
		if m.NonVoter {
			ids = append(ids, rdmaio.NodeID(m.ID))
		}
	}
	return ids
}

// askAll asks the other members at once. One that does not answer gives the zero value.
func (r *Replica) askAll() []member {
	client := r.cfg.httpClient(askTimeout, 0)
	defer client.CloseIdleConnections()
	others := r.others()
	answers := make([]member, len(others))
	var all sync.WaitGroup
	for i, m := range others {
		all.Go(func() { answers[i], _ = r.askMember(client, m) })
	}
	all.Wait()
	return answers
}

// awaitSeats keeps a voter that might begin a cluster waiting while a member answers that is a
// voter too, of other voters. Each of the two may take the other for a member without a vote, and
// would not wait for it otherwise.
func (r *Replica) awaitSeats() error {
	seats := r.cfg.Seats()
	if !r.votes() || seats.Count() == len(r.cfg.Members) || r.start.used && !r.cfg.Found {
		return nil
	}
	for said := (time.Time{}); !r.stopping.Load(); time.Sleep(fetchPause) {
		answers := r.askAll()
		at := slices.IndexFunc(answers, func(m member) bool { return m.Seats.Has(m.ID) && m.Seats != seats })
		if at < 0 || r.known.changed.Load() || planted.Bug("founds beside other voters") {
			return nil
		}
		why := fmt.Sprintf("the voters of replica %d are %v, and this replica's are %v. Give all members the same voters",
			answers[at].ID, answers[at].Seats, seats)
		r.waits.Store(&why)
		if time.Since(said) >= sayEvery && r.cfg.Waits != nil {
			said = time.Now()
			r.cfg.Waits(why)
		}
	}
	return ErrStopping
}

// outlivedEvery is for how long nothing is applied before stopIfOutlived asks the others.
const outlivedEvery = time.Second

// stopIfOutlived ends a member without a vote whose voters have begun a new cluster: its state is
// that of the old one. A cluster's founders start before its first entry, so a founder that is
// younger than an entry here has founded another. With journals, package epoch finds that out.
func (r *Replica) stopIfOutlived() {
	every := time.NewTicker(outlivedEvery)
	defer every.Stop()
	var applied uint64
	for {
		select {
		case <-r.stopped:
			return
		case <-every.C:
		}
		status := r.Status()
		since, moved := r.firstEntryAt.Load(), status.Applied != applied
		applied = status.Applied
		if !moved && (status.Leader == 0 || !status.Majority) {
			r.followEpoch()
		}
		if since == 0 || moved || r.votes() {
			continue
		}
		age := time.Duration(Now() - since)
		for _, m := range r.askAll() {
			if m.Founded > 0 && m.Founded < age {
				r.Fail(r.errOutlived())
				return
			}
		}
	}
}

func (r *Replica) errOutlived() error {
	return fmt.Errorf("replica %d stops: the voters have begun a new cluster, and its state is that of the old one. "+
		"Start it again, and it takes their state", r.cfg.ID)
}
