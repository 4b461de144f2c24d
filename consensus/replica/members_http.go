package replica

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"sync"
	"time"

	"exchange/consensus"
)

// Requests about members, which Answer answers:
//
//	GET  /v1/state/members?list      the known list; with &has=JSON&at=STATE the sender says which
//	                                 version it has, and where that can be fetched
//	GET  /v1/state/members?progress  the MemberProgress of this member

// maxList bounds an answer with a list, bytes.
const maxList = 1 << 20

type listAnswer struct {
	Cluster string      `json:"cluster"`
	List    *Membership `json:"list"` // nil: an earlier program answers
}

func (r *Replica) answerList(q url.Values) (io.WriterTo, error) {
	var theirs Membership
	list := r.Members()
	if json.Unmarshal([]byte(q.Get("has")), &theirs) == nil && theirs.Version > 0 && theirs.newer(list) {
		r.known.hint.Store(new(q.Get("at")))
	}
	b, err := json.Marshal(listAnswer{r.cfg.Cluster, &list})
	return bytes.NewReader(b), err
}

func getJSON(ctx context.Context, client *http.Client, address, request string, into any) error {
	body, err := httpGet(ctx, client, address, request)
	if err != nil {
		return err
	}
	defer body.Close()
	return json.NewDecoder(io.LimitReader(body, maxList)).Decode(into)
}

// askList asks a member for its known list.
func (c *Config) askList(ctx context.Context, client *http.Client, address, query string) (Membership, error) {
	var a listAnswer
	switch err := getJSON(ctx, client, address, "/v1/state/members?list"+query, &a); {
	case err != nil:
		return Membership{}, err
	case a.Cluster != c.Cluster:
		return Membership{}, fmt.Errorf("a replica of cluster %q answers there", a.Cluster)
	case a.List == nil:
		return Membership{}, errors.New("its program does not know changes of members: upgrade it")
	}
	return *a.List, nil
}

// compareMembers exchanges the known list with the members that are not connected.
func (r *Replica) compareMembers(ctx context.Context, client *http.Client) {
	list, inStep, led := r.Members(), consensus.Seats(r.known.inStep.Load()), r.Status().Leader != 0
	var addresses []string
	if hint := r.known.hint.Swap(nil); hint != nil {
		addresses = append(addresses, *hint)
	}
	for _, m := range list.Members {
		if m.ID != r.cfg.ID && (!led || list.Version > 0 && !inStep.Has(m.ID)) {
			addresses = append(addresses, m.State)
		}
	}
	if len(addresses) == 0 {
		return
	}
	if r.cfg.Join != "" && !led {
		addresses = append(addresses, r.cfg.Join)
	}
	own, listed := list.Member(r.cfg.ID)
	if !listed {
		own, _ = r.cfg.member(r.cfg.ID)
	}
	list.Members = nil
	has, _ := json.Marshal(list)
	query := "&has=" + url.QueryEscape(string(has)) + "&at=" + url.QueryEscape(own.State)
	var all sync.WaitGroup
	for _, address := range addresses {
		all.Go(func() { r.fetchList(ctx, client, address, query) })
	}
	all.Wait()
}

func (r *Replica) fetchList(ctx context.Context, client *http.Client, address, query string) {
	if list, err := r.cfg.askList(ctx, client, address, query); err == nil && (list.Version > 0 || r.known.changed.Load()) {
		r.hear(list)
	}
}

// AwaitMembers returns the list for a host that has Config.Join: the stored one or that of the
// member at Join, whichever is newer, as soon as it has this ID. Of cfg it also uses Cluster, Dir,
// Journal, Secrets, StateTLS and Waits.
func AwaitMembers(ctx context.Context, cfg *Config) (Membership, error) {
	list, stored, err := cfg.storedMembers()
	if err != nil || cfg.Join == "" {
		return list, err
	}
	client := cfg.httpClient(thereTimeout, 0)
	defer client.CloseIdleConnections()
	for said := (time.Time{}); ; {
		why := fmt.Sprintf("replica %d is not a member. Add it to the cluster (member add)", cfg.ID)
		if theirs, err := cfg.askList(ctx, client, cfg.Join, ""); err != nil {
			why = fmt.Sprintf("this replica asks %s for the members: %v", cfg.Join, err)
		} else if !stored || theirs.newer(list) {
			list, stored = theirs, true
		}
		if _, listed := list.Member(cfg.ID); listed && stored {
			return list, nil
		}
		if time.Since(said) >= sayEvery && cfg.Waits != nil {
			said = time.Now()
			cfg.Waits(why)
		}
		select {
		case <-time.After(compareEvery):
		case <-ctx.Done():
			return Membership{}, fmt.Errorf("%s: %w", why, ctx.Err())
		}
	}
}

// CurrentMembers returns the newest list that can be found from a configuration: the stored one, or
// that of a member which answers.
func CurrentMembers(ctx context.Context, cfg *Config) Membership {
	newest, _ := StoredMembers(cfg) // after an error those of cfg
	client := cfg.httpClient(askTimeout, 0)
	defer client.CloseIdleConnections()
	var mu sync.Mutex
	for asked, more := map[string]bool{"": true}, true; more; {
		var all sync.WaitGroup
		more = false
		for _, m := range append(append([]Member{{State: cfg.Join}}, cfg.Members...), newest.Members...) {
			if asked[m.State] {
				continue
			}
			asked[m.State], more = true, true
			all.Go(func() {
				list, err := cfg.askList(ctx, client, m.State, "")
				mu.Lock()
				defer mu.Unlock()
				if err == nil && (list.newer(newest) || len(newest.Members) == 0) {
					newest = list
				}
			})
		}
		all.Wait()
	}
	if newest.Version == 0 && len(cfg.Members) > 0 {
		newest.Members = cfg.Members
	}
	return newest
}

// MemberProgress says how far a member is.
type MemberProgress struct {
	Member
	Leads     bool `json:"leads"`
	Reachable bool `json:"reachable"`
	// CaughtUp: it has a state, and gets the entries from the leader.
	CaughtUp bool   `json:"caught_up"`
	Applied  uint64 `json:"applied_index"`
	Behind   uint64 `json:"behind_entries"` // the member that is furthest
	Fetched  int64  `json:"fetched_bytes"`  // of states and entries, since its start
	Text     string `json:"text"`           // the same in words
}

func (r *Replica) ownProgress() (io.WriterTo, error) {
	s := r.Status()
	p := MemberProgress{Member: Member{ID: r.cfg.ID}, Leads: s.Current, Reachable: true, Applied: s.Applied, Fetched: r.fetched.Load()}
	switch {
	case !r.running.Load():
		if p.Text = cmp.Or(r.Waits(), "starts"); r.storage != nil && r.storage.opened.Load() {
			p.Applied = r.storage.journal.Last().Index
		}
	case !s.State:
		p.Text = fmt.Sprintf("takes the state of another replica: %.1f MiB so far", float64(p.Fetched)/(1<<20))
	case s.Leader == 0:
		p.Text = "has no leader"
	case s.Role == consensus.Learner.String():
		p.Text = "applies the entries that it lacks"
	case s.NonVoter && r.storage == nil && s.InForce != DurabilityNone:
		p.Text, p.CaughtUp = fmt.Sprintf("has no journal, so it can get no vote while durability %s is in force", s.InForce), true
	case s.Current:
		p.Text, p.CaughtUp = "leads", true
	default:
		p.Text, p.CaughtUp = "has caught up", true
	}
	b, err := json.Marshal(p)
	return bytes.NewReader(b), err
}

// MemberProgress asks all members how far they are. Any goroutine but the loop's may call it.
func (r *Replica) MemberProgress() []MemberProgress {
	list, client := r.Members(), r.cfg.httpClient(askTimeout, 0)
	defer client.CloseIdleConnections()
	all := make([]MemberProgress, len(list.Members))
	var asking sync.WaitGroup
	for i, m := range list.Members {
		asking.Go(func() {
			p := &all[i]
			if err := getJSON(context.Background(), client, m.State, "/v1/state/members?progress", p); err != nil || p.ID != m.ID {
				*p = MemberProgress{Text: "does not answer"}
			} else if !p.Reachable {
				*p = MemberProgress{Reachable: true, Text: "runs a program that does not know changes of members"}
			}
			p.Member = m
		})
	}
	asking.Wait()
	var furthest uint64
	for _, p := range all {
		furthest = max(furthest, p.Applied)
	}
	for i := range all {
		all[i].Behind = furthest - all[i].Applied
	}
	return all
}
