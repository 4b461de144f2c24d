package replica

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"

	"exchange/consensus/replica/epoch"
	"exchange/internal/planted"
)

// The voters' configurations choose the policy together, so that no single host can lower it:
//
//   - A new leader keeps the policy of the log. Its own configuration can only raise it.
//   - The leader asks the voters for their configurations, and moves the policy to the one that
//     more than half of them have.
//   - A voter that does not answer counts for the policy of the log. So does a voter with
//     Config.DurabilityFollows, unless the voters with whole configurations raise the policy.
//   - The policy rises only when more than half of the voters run with a journal.
//
// The simulations of Embed have no requests: there each leader has its own policy.

const askVotersEvery = time.Second

// durabilityAnswer is the answer to queryDurability. An earlier program has only the first three
// fields.
type durabilityAnswer struct {
	Cluster string `json:"cluster"`
	ID      int    `json:"id"`
	InForce string `json:"policy,omitempty"` // empty: the replica has no state

	Configured string `json:"configured,omitempty"`
	Follows    bool   `json:"follows,omitempty"`
	Joined     bool   `json:"joined,omitempty"` // it has Config.Join
	// Logged and LoweredFrom are those of policyState.
	Logged      string        `json:"logged,omitempty"`
	LoweredFrom string        `json:"lowered_from,omitempty"`
	LoweredAgo  time.Duration `json:"lowered_ago,omitempty"`
	// Epoch is the one that the replica runs in; nil: it does not run, or knows no epoch.
	Epoch *epoch.Epoch `json:"epoch,omitempty"`
}

func (r *Replica) ownDurability() durabilityAnswer {
	a := durabilityAnswer{Cluster: r.cfg.Cluster, ID: r.cfg.ID, Configured: r.cfg.Durability, Follows: r.cfg.DurabilityFollows}
	a.Joined = r.cfg.Join != ""
	r.Do(func() {
		if e := r.runsIn(); e.Number > 0 {
			a.Epoch = &e
		}
		if p := &r.gate.policyState; r.haveState {
			a.InForce, a.Logged = p.policy.String(), p.logged.String()
			if from := p.lowered(r.now); from != 0 {
				a.LoweredFrom, a.LoweredAgo = from.String(), time.Duration(r.now-p.loweredAt)
			}
		}
	})
	return a
}

func (r *Replica) answerDurability() (io.WriterTo, error) {
	b, err := json.Marshal(r.ownDurability())
	return bytes.NewReader(b), err
}

// askVoters asks the voters of a list at once. One that does not answer gives the zero value.
func (r *Replica) askVoters(client *http.Client, list Membership) []durabilityAnswer {
	voters := list.voters()
	answers := make([]durabilityAnswer, len(voters))
	var all sync.WaitGroup
	for i, m := range voters {
		all.Go(func() { answers[i] = r.askDurability(client, m) })
	}
	all.Wait()
	return answers
}

// askDurability asks a member; the zero value: it does not answer.
func (r *Replica) askDurability(client *http.Client, m Member) (a durabilityAnswer) {
	if m.ID == r.cfg.ID {
		return r.ownDurability()
	}
	if getJSON(context.Background(), client, m.State, membersRequest(queryDurability), &a) != nil || a.Cluster != r.cfg.Cluster || a.ID != m.ID {
		return durabilityAnswer{}
	}
	return a
}

// agreedPolicy returns the policy that a leader aims at. A host that has joined gets a journal only
// at its next start, and until then a stronger policy would make every entry wait.
func agreedPolicy(voters []durabilityAnswer, logged policy) policy {
	journals := 0
	for _, v := range voters {
		if policyNamed(v.Configured) > policyNone {
			journals++
		}
	}
	asked := askedPolicy(voters, logged)
	if 2*journals <= len(voters) && !planted.Bug("the policy rises without journals") {
		return min(asked, logged)
	}
	return asked
}

// askedPolicy returns the policy furthest from logged that more than half of the voters ask for.
func askedPolicy(voters []durabilityAnswer, logged policy) policy {
	// The keys of a host that has joined are its own, and no other voter follows them.
	wholeFile := slices.ContainsFunc(voters, func(v durabilityAnswer) bool { return v.Configured != "" && !v.Joined })
	var all, raising []policy
	for _, v := range voters {
		p := policyNamed(v.Configured)
		if p == 0 || v.Follows {
			p = logged
		}
		all = append(all, p)
		if !v.Follows || !wholeFile {
			raising = append(raising, p)
		}
	}
	if len(raising) == 0 {
		return logged
	}
	if planted.Bug("the founder's file lowers the policy") {
		all = raising
	}
	slices.Sort(all)
	slices.Sort(raising)
	if atLeast := raising[(len(raising)-1)/2]; atLeast > logged {
		return atLeast
	}
	return min(logged, all[len(all)/2])
}

// ClusterDurability returns the Durability for a host that joins: the policy in force, or a
// stronger one that the voters agree on. false: no voter has a state at present. Any goroutine but
// the loop's may call it.
func (r *Replica) ClusterDurability() (string, bool) {
	client := r.cfg.httpClient(askTimeout, 0)
	defer client.CloseIdleConnections()
	voters := r.askVoters(client, r.Members())
	var logged policy
	for _, v := range voters {
		if v.Configured == "" {
			v.Logged = v.InForce // an earlier program
		}
		logged = max(logged, policyNamed(v.Logged))
	}
	return max(logged, askedPolicy(voters, logged)).String(), logged != 0
}

// followVoters gives a leader the voters' policy, until the replica stops.
func (r *Replica) followVoters() {
	client := r.cfg.httpClient(askTimeout, 0)
	defer client.CloseIdleConnections()
	every := time.NewTicker(askVotersEvery)
	defer every.Stop()
	for {
		select {
		case <-r.stopped:
			return
		case <-every.C:
			if r.Status().Leader != r.cfg.ID {
				continue
			}
		case <-r.askVotersNow:
		}
		list := r.Members()
		voters := r.askVoters(client, list)
		r.Do(func() {
			if r.lead.applied && r.members.voting.Version == list.Version {
				r.aimAt(agreedPolicy(voters, r.gate.own))
			}
		})
	}
}

func (r *Replica) askVotersSoon() {
	select {
	case r.askVotersNow <- struct{}{}:
	default:
	}
}

// stated is the policy that this replica's own configuration asks for; 0: none.
func (r *Replica) stated() policy {
	if r.cfg.DurabilityFollows {
		return 0
	}
	return policyNamed(r.cfg.Durability)
}

// firstPolicy is the policy that a new leader names. It does not raise policyNone by itself: most
// voters have no journal then, and every entry would wait.
func (r *Replica) firstPolicy() policy {
	switch logged := r.gate.logged; {
	case r.embedded || planted.Bug("the leader's own policy is in force"):
		return policyNamed(r.cfg.Durability)
	case logged == policyNone:
		return logged
	default:
		return max(logged, r.stated())
	}
}

// aimAt makes a leader's entries name the voters' policy, or its own if that is stronger.
func (r *Replica) aimAt(agreed policy) {
	g, l := &r.gate, &r.lead
	if agreed != policyNone {
		agreed = max(agreed, r.stated())
	}
	switch {
	case agreed == g.own || planted.Bug("the leader's own policy is in force"):
	case l.current:
		g.own, l.change = agreed, policyChange{due: true, lowers: agreed != policyNone && agreed < max(g.own, g.policy)}
	case agreed == policyNone: // the first entry may wait for journals that are gone
		g.own = agreed
	}
}

// policyChange is how a current leader brings gate.own into force (see durability_policy.go).
type policyChange struct {
	due       bool   // an entry is needed, also if the application has no payload
	lowers    bool   // and an entryLead before it
	announced uint64 // index of the first entry that names the weaker policy; 0: none yet
}

// lowering tells whether the leader names a weaker policy that may not come into force yet.
func (r *Replica) lowering() bool {
	c := &r.lead.change
	return c.lowers && (c.announced == 0 || c.announced > r.gate.released)
}

// entryKind returns the kind of a current leader's next entry, and whether that entry is needed
// without a payload.
func (r *Replica) entryKind() (kind byte, needed bool) {
	c := &r.lead.change
	if r.lowering() {
		return entryLead, c.announced == 0
	}
	return entryPayload, c.due
}

// proposed notes an entry of entryKind.
func (c *policyChange) proposed(kind byte, index uint64) {
	if kind == entryPayload {
		*c = policyChange{}
	} else if c.announced == 0 {
		c.announced = index
	}
}
