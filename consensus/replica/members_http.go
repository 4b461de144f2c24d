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
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"exchange/consensus"
	"exchange/consensus/replica/epoch"
	"exchange/rdmaio"
)

// Requests about members, which Answer answers:
//
//	GET  /v1/state/members?list      the known list; with &has=JSON&at=STATE the sender says which
//	                                 version it has, and where that can be fetched; the other
//	                                 parameters are about its cluster (identity_calls.go)
//	GET  /v1/state/members?progress  the MemberProgress of this member

// maxList bounds an answer with a list, bytes.
const maxList = 1 << 20

type listAnswer struct {
	Cluster string      `json:"cluster"`
	List    *Membership `json:"list"` // nil: an earlier program answers

	// Numbers: the program knows that clusters have numbers, and sends what follows.
	Numbers bool   `json:"numbers,omitempty"`
	Number  uint64 `json:"number,omitempty"`  // of its cluster; 0: it has none yet
	History bool   `json:"history,omitempty"` // see hasHistory
	Votes   bool   `json:"votes,omitempty"`
	Lives   bool   `json:"lives,omitempty"` // it has a leader and a majority
	// Begun is its epoch, if there has been a takeover.
	Begun *epoch.Epoch `json:"begun,omitempty"`
	Claim epoch.Claim  `json:"claim,omitempty"`
	// FirstState is its Replica.firstState, while it has no history.
	FirstState uint64 `json:"first_state,omitempty"`
}

var errEarlierProgram = errors.New("its program does not know changes of members: upgrade it")

func (r *Replica) answerList(q url.Values) (io.WriterTo, error) {
	r.noteCall(r.parseCall(q))
	number, list, status := r.identity.number.Load(), r.Members(), r.Status()
	a := listAnswer{
		Cluster: r.cfg.Cluster, List: &list, Numbers: true, Number: number,
		History: r.hasHistory(), Votes: r.votes(), Lives: status.Majority && status.Leader != 0,
		Claim: r.claim(),
	}
	if s := r.storage; s != nil && s.agrees.Load() && list.TookOver != 0 {
		a.Begun = new(s.record().Begun)
	}
	if !a.History {
		a.FirstState = r.firstState
	}
	b, err := json.Marshal(a)
	return bytes.NewReader(b), err
}

// hasHistory tells whether a cluster could continue with what this replica has. Nobody takes the
// state of a member without a vote, but its journal can be restored.
func (r *Replica) hasHistory() bool {
	status := r.Status()
	return r.identity.journal.Load() || status.State && status.Applied > 0 && !status.NonVoter
}

func getJSON(ctx context.Context, client *http.Client, address, request string, into any) error {
	body, err := httpGet(ctx, client, address, request)
	if err != nil {
		return err
	}
	defer body.Close()
	text, err := io.ReadAll(io.LimitReader(body, maxList)) // only then is the connection used again
	if err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}

// askList asks a member for its known list.
func (c *Config) askList(ctx context.Context, client *http.Client, address, query string) (a listAnswer, err error) {
	switch err := getJSON(ctx, client, address, membersRequest(queryList+query), &a); {
	case err != nil:
		return listAnswer{}, err
	case a.Cluster != c.Cluster:
		return listAnswer{Cluster: a.Cluster}, fmt.Errorf("a replica of cluster %q answers there", a.Cluster)
	case a.List == nil:
		return a, errEarlierProgram
	case !a.Numbers: // its list has a number only if it has run in that cluster
		a.Number, a.History, a.Votes, a.Lives = a.List.Founded, true, true, true
	}
	return a, nil
}

// compareMembers exchanges the known list with the members that are not connected, until the
// context ends. An address that does not answer delays no other one.
func (r *Replica) compareMembers(ctx context.Context) {
	client := r.cfg.httpClient(askTimeout, 0)
	defer client.CloseIdleConnections()
	var asking sync.Map // by address
	var all sync.WaitGroup
	defer all.Wait()
	ask := func(m Member) {
		if _, busy := asking.LoadOrStore(m.State, true); !busy {
			all.Go(func() {
				defer asking.Delete(m.State)
				r.fetchList(ctx, client, m)
			})
		}
	}
	every := time.NewTicker(compareEvery)
	defer every.Stop()
	for hints := 0; ; {
		select {
		case <-every.C:
			hints = 0
			for _, m := range r.missed() {
				ask(m)
			}
			r.showForeign()
		case <-r.known.compare:
		case <-ctx.Done():
			return
		}
		if hint := r.known.hint.Swap(nil); hint != nil && hints < rdmaio.MaxNodes {
			hints++
			ask(Member{State: *hint})
		}
	}
}

// missed returns whom to ask for the list. Until the cluster has a number, that is all members.
func (r *Replica) missed() []Member {
	inStep, led := r.inStep(), r.Status().Leader != 0
	all := slices.DeleteFunc(r.others(), func(m Member) bool {
		return led && inStep.Has(m.ID) && r.identity.number.Load() != 0
	})
	if r.cfg.Join != "" && !led && len(all) > 0 {
		all = append(all, Member{State: r.cfg.Join})
	}
	if !led {
		all = append(all, r.Members().formerMembers()...)
	}
	return all
}

// exchangeLists calls all other members once, and the former ones that are given. After a removal
// or a move they answer no other request of this host.
func (r *Replica) exchangeLists(timeout time.Duration, former ...Member) {
	client := r.cfg.httpClient(timeout, 0)
	defer client.CloseIdleConnections()
	var all sync.WaitGroup
	for _, m := range append(r.others(), former...) {
		all.Go(func() { r.fetchList(context.Background(), client, m) })
	}
	all.Wait()
}

// fetchList calls a member, whose id may be 0, and takes its answer.
func (r *Replica) fetchList(ctx context.Context, client *http.Client, m Member) {
	list := r.Members()
	own, listed := list.Member(r.cfg.ID)
	if !listed {
		own, _ = r.cfg.member(r.cfg.ID)
	}
	list.Members, list.Succession = nil, nil
	has, _ := json.Marshal(list)
	q := url.Values{"has": {string(has)}, "at": {own.State}, "cluster": {r.cfg.Cluster}, "to": {strconv.Itoa(m.ID)}}
	if listed && r.hasHistory() {
		q.Set("history", "")
	}
	if r.votes() {
		q.Set("votes", "")
	}
	asked := time.Now()
	a, err := r.cfg.askList(ctx, client, m.State, "&"+q.Encode()+proof(r.identity.number.Load()))
	r.takeAnswer(m.ID, m.State, asked, a, err)
}

// proof is the parameter by which a request shows the number of its cluster.
func proof(number uint64) string { return "&proof=" + strconv.FormatUint(number, 10) }

// AwaitMembers returns the list for a host that has Config.Join: the stored one or that of a
// member, whichever is newer, as soon as it has this ID. It asks the member at Join, and if that
// does not answer the others that it knows. Of cfg it also uses Cluster, Dir, Journal, Secrets,
// StateTLS and Waits.
func AwaitMembers(ctx context.Context, cfg *Config) (Membership, error) {
	list, stored, err := cfg.storedMembers()
	if err = cmp.Or(err, cfg.checkDirectories()); err != nil || cfg.Join == "" {
		return list, err
	}
	client, number := cfg.httpClient(thereTimeout, 0), cfg.storedNumber()
	defer client.CloseIdleConnections()
	for said := (time.Time{}); ; {
		why := fmt.Sprintf("replica %d is not a member. Add it to the cluster (member add)", cfg.ID)
		_, was := list.Member(cfg.ID)
		known := list.Members
		if was && stored {
			known = nil // the replica asks them itself
		}
		a, err := cfg.askAnyMember(ctx, client, known, number)
		if err != nil {
			why = fmt.Sprintf("this replica asks %s for the members: %v", cfg.Join, err)
			if refusedBy(err) != "" {
				why += ". Correct the address. If a new cluster was started, give this replica empty directories"
			}
		} else if _, is := a.List.Member(cfg.ID); was && stored && !is {
			return list, nil // the replica learns of its removal, stores that, and ends
		} else {
			number = cmp.Or(number, a.Number)
			if !stored || a.List.newer(list) {
				list, stored = *a.List, true
			}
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

// askAnyMember returns the first answer of the cluster with a number; 0: of any. It begins at Join,
// and an error is the one from there.
func (c *Config) askAnyMember(ctx context.Context, client *http.Client, known []Member, number uint64) (_ listAnswer, first error) {
	for _, m := range append([]Member{{State: c.Join}}, known...) {
		if m.ID == c.ID {
			continue
		}
		a, err := c.askList(ctx, client, m.State, proof(number))
		if err == nil && number != 0 && a.Number != 0 && a.Number != number {
			err = otherCluster{idOf(a.Number), idOf(number)}
		}
		if err == nil {
			return a, nil
		}
		first = cmp.Or(first, err)
	}
	return listAnswer{}, first
}

// CurrentMembers returns the list of FindCluster.
func CurrentMembers(ctx context.Context, cfg *Config) Membership {
	list, _, _ := FindCluster(ctx, cfg)
	return list
}

// FindCluster returns the newest list and the id of the cluster that a configuration means. That is
// the cluster of its directories. If they are not on this host, it is the one that answers at the
// members' addresses. If several do, or one that was founded with other members, the error wraps
// ErrOtherCluster and names them, and the list is that of cfg. The id is empty if it is not known.
//
// After a takeover the list is that of the history which holds (takeover_commands.go). If that is
// not clear, or the directories belong to a takeover that was given up, there is an error too.
func FindCluster(ctx context.Context, cfg *Config) (newest Membership, id string, err error) {
	own, _ := StoredMembers(cfg) // after an error those of cfg
	client, number := cfg.httpClient(askTimeout, 0), cfg.storedNumber()
	defer client.CloseIdleConnections()
	var mu sync.Mutex
	newest = own
	found := map[uint64]string{} // an address of each cluster
	var theirs []Member          // the addresses that have answered, and those in their lists
	histories := newHistories(own, number != 0)
	var unclear error
	for asked, more := map[string]bool{"": true}, true; more; {
		var all sync.WaitGroup
		more = false
		for _, m := range slices.Concat([]Member{{State: cfg.Join}}, cfg.Members, newest.Members) {
			if asked[m.State] {
				continue
			}
			asked[m.State], more = true, true
			all.Go(func() {
				a, err := cfg.askList(ctx, client, m.State, proof(number))
				mu.Lock()
				defer mu.Unlock()
				if err != nil || number != 0 && a.Number != 0 && a.Number != number {
					return
				}
				if a.Number != 0 {
					found[a.Number] = m.State
				}
				theirs = append(append(theirs, m), a.List.Members...)
				histories.add(m, &a)
			})
		}
		all.Wait()
		newest, unclear = histories.choose()
	}
	if newest.Version == 0 && len(cfg.Members) > 0 {
		newest.Members = cfg.Members
	}
	guessed := number == 0
	var clusters []string
	for n, address := range found {
		number, clusters = n, append(clusters, fmt.Sprintf("%s at %s", idOf(n), address))
	}
	slices.Sort(clusters)
	if len(clusters) > 1 {
		return own, "", fmt.Errorf("it is not clear which cluster is meant, because %w answers at a member's address: there are the ids %s. "+
			"Correct the addresses in the file, or use the file on its replica's host", ErrOtherCluster, strings.Join(clusters, " and "))
	}
	// A file may be older than a change of members. Without any change it has the cluster's voters.
	if guessed && len(clusters) == 1 && newest.Version == 0 && !mostAreAmong(own.voters(), theirs) {
		return own, "", fmt.Errorf("it is not clear which cluster is meant, because %w may answer at a member's address: "+
			"the id %s has other members than the file. Correct the addresses in the file, or use the file on its replica's host",
			ErrOtherCluster, clusters[0])
	}
	if unclear != nil {
		return own, idOf(number), unclear
	}
	newest.Rivals = histories.rivalsOf(newest)
	return newest, idOf(number), nil
}

// mostAreAmong tells whether more than half of the voters have the State of one of the members.
func mostAreAmong(voters, members []Member) bool {
	missing := slices.DeleteFunc(slices.Clone(voters), func(v Member) bool {
		return slices.ContainsFunc(members, func(m Member) bool { return sameAddress(m.State, v.State) })
	})
	return len(missing) == 0 || 2*len(missing) < len(voters)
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
		p.Text = cmp.Or(r.Waits(), "starts")
		if r.storage != nil && r.storage.opened.Load() {
			p.Applied = r.storage.journal.Last().Index
		}
	case !s.State:
		p.Text = fmt.Sprintf("takes the state of another replica: %.1f MiB so far", float64(p.Fetched)/(1<<20))
	case s.Leader == 0:
		p.Text = "has no leader"
	case s.Role == consensus.Learner.String():
		p.Text = "applies the entries that it lacks"
	case s.NonVoter && r.storage == nil && s.InForce != DurabilityNone:
		p.Text, p.CaughtUp = fmt.Sprintf("has no journal, so it cannot become a voter while durability "+
			"%s is in effect", s.InForce), true
	case s.Current:
		p.Text, p.CaughtUp = "leads", true
	default:
		p.Text, p.CaughtUp = "has caught up", true
	}
	b, err := json.Marshal(p)
	return bytes.NewReader(b), err
}

// connectedTimeout is how long a member that is known to run may take to answer. TCP needs 3 s to
// repeat the first packet of a connection twice.
const connectedTimeout = 4 * time.Second

// MemberProgress asks all members how far they are. Any goroutine but the loop's may call it.
func (r *Replica) MemberProgress() []MemberProgress {
	list, connected := r.Members(), r.inStep()
	all := make([]MemberProgress, len(list.Members))
	var asking sync.WaitGroup
	for i, m := range list.Members {
		asking.Go(func() {
			p, timeout := &all[i], askTimeout
			if connected.Has(m.ID) {
				timeout = connectedTimeout
			}
			client := r.cfg.httpClient(timeout, 0)
			defer client.CloseIdleConnections()
			if err := getJSON(context.Background(), client, m.State, membersRequest(queryProgress), p); err != nil || p.ID != m.ID {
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
