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
	"slices"
	"strings"
	"time"

	"exchange/consensus"
	"exchange/internal/planted"
	"exchange/rdmaio"
)

// A replica with an empty directory either belongs to a new cluster, or replaces a replica whose
// disk or host was lost. In the second case it must not vote: it could form a majority with
// replicas that lack entries which its predecessor had acknowledged. So it asks the other voters:
//
//  1. A member holds an entry, or has lost its memory: the cluster exists. The replica joins it as
//     a learner.
//  2. All members answer, none holds an entry, and no member with a history calls
//     (identity_founding.go): a new cluster begins, and the replica votes.
//  3. Otherwise it waits for the missing members. With Config.Found it waits a moment only: that
//     may be set at every start, also when a living cluster is there to be joined.
//
// Replicas may reach case 2 at different moments. One that asks after the first entry gets case 1.

// member is the answer of a replica to one that starts.
type member struct {
	Cluster string `json:"cluster"`
	ID      int    `json:"id"`
	// Begun: it holds an entry, or had a memory that is lost.
	Begun bool `json:"begun"`
	// Seen is the latest incarnation that it has seen of the replica that asks.
	Seen uint64 `json:"seen"`
	// Policy is the Durability in force; empty: it has no state, or is an earlier program.
	Policy string `json:"policy,omitempty"`
	// Seats are the voters by its known list; 0: it is an earlier program.
	Seats consensus.Seats `json:"seats,omitempty"`
	// Founded is for how long it has run, if it runs in a cluster that it began without a journal.
	Founded time.Duration `json:"founded,omitempty"`
	// List is its known list without the members, if they have changed.
	List *Membership `json:"list,omitempty"`
	// ClusterID is empty if it has none yet; nil: it is an earlier program.
	ClusterID *string `json:"cluster_id,omitempty"`
}

const (
	askEvery   = 20 * time.Millisecond
	askTimeout = 500 * time.Millisecond
	// foundPatience is how long Config.Found still waits for members that do not answer.
	foundPatience = 2 * time.Second
	// sayEvery is how often a replica that waits says so.
	sayEvery = 10 * time.Second
)

// asMember answers another replica that starts.
func (r *Replica) asMember(asks int) (io.WriterTo, error) {
	list := r.Members()
	m := member{Cluster: r.cfg.Cluster, ID: r.cfg.ID, Begun: r.shown.Load().used, Seats: list.Seats(), ClusterID: new(r.ClusterID())}
	list.Members = nil
	if list.Version > 0 {
		m.List = &list
	}
	if r.running.Load() && !r.Do(func() {
		m.Begun, m.Seen = r.node.Begun(), r.node.Seen(rdmaio.NodeID(asks))
		if r.haveState {
			m.Policy = r.gate.policy.String()
		}
		if r.storage == nil && !r.start.learner {
			m.Founded = time.Since(r.opened)
		}
	}) {
		return nil, ErrStopping
	}
	b, err := json.Marshal(m)
	return bytes.NewReader(b), err
}

// findCluster returns the incarnation with which a replica with an empty directory joins an
// existing cluster, or 0 for a new cluster. It waits until that is known.
func (r *Replica) findCluster() (joins uint64, err error) {
	client := r.cfg.httpClient(thereTimeout, 0)
	defer client.CloseIdleConnections()
	for began, said := time.Now(), (time.Time{}); ; time.Sleep(askEvery) {
		list := r.Members()
		if !list.votes(r.cfg.ID) {
			return max(nextStart().await(), r.seenBefore()+1), nil
		}
		var missing []string
		begun, seen := false, uint64(0)
		for _, m := range list.voters() {
			if r.stopping.Load() {
				return 0, ErrStopping
			}
			if m.ID == r.cfg.ID {
				continue
			}
			other, err := r.askMember(client, m)
			if err != nil {
				missing = append(missing, fmt.Sprintf("%d (%v)", m.ID, err))
			}
			begun, seen = begun || other.Begun, max(seen, other.Seen)
		}
		if begun {
			return max(nextStart().await(), seen+1), nil
		}
		if !list.same(r.Members()) {
			continue
		}
		may, held := r.mayFound()
		if len(missing) == 0 || r.cfg.Found && time.Since(began) >= foundPatience {
			if may {
				return 0, nil
			} else if held == "" {
				continue
			}
		}
		why := "this replica has an empty directory and waits for replica " + strings.Join(missing, ", ") +
			". Start them: a new cluster begins when all members answer. If one cannot, and the cluster has never run, start this replica with --found"
		why = cmp.Or(held, why)
		r.waits.Store(&why)
		if time.Since(said) >= sayEvery {
			said = time.Now()
			if r.cfg.Waits != nil {
				r.cfg.Waits(why)
			}
		}
	}
}

// seenBefore is the latest incarnation of this replica that another member has seen. The directory
// may have been lost, or be an old copy, and the clock may be wrong: the others would never let in
// one with a lower number.
func (r *Replica) seenBefore() (latest uint64) {
	for _, other := range r.askAll() {
		latest = max(latest, other.Seen)
	}
	return latest
}

// startTime gives a start an incarnation above those of a predecessor whose directory was lost. It
// counts the quarters of a second since 2026.
type startTime struct {
	number uint64
	due    time.Time
}

func nextStart() startTime {
	const unit = 250 * time.Millisecond
	now := time.Now()
	since := now.Sub(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	return startTime{startAt(since / unit), now.Add(unit - since%unit)}
}

// await returns the incarnation once its quarter of a second has begun, so that the next start gets
// a higher one.
func (t startTime) await() uint64 {
	time.Sleep(time.Until(t.due))
	return t.number
}

// startAt bounds the number by what package consensus has room for, whatever the clock says.
func startAt(units time.Duration) uint64 { return uint64(min(max(units, 0), 1<<30)) + 1 }

func (r *Replica) askMember(client *http.Client, m Member) (other member, err error) {
	request := membersRequest(fmt.Sprintf("%s=%d", queryAsks, r.cfg.ID))
	body, err := httpGet(context.Background(), client, m.State, request)
	if err != nil {
		var timeout interface{ Timeout() bool }
		if errors.As(err, &timeout) {
			return other, errors.New("no answer")
		}
		if refusedBy(err) != "" {
			r.fetchList(context.Background(), client, m) // which takes note of the other cluster
		}
		return other, err
	}
	defer body.Close()
	if err := json.NewDecoder(io.LimitReader(body, 1<<10)).Decode(&other); err != nil {
		return member{}, errors.New("another program, or another version, answers at this address")
	}
	if other.Cluster != r.cfg.Cluster || other.ID != m.ID {
		return member{}, fmt.Errorf("replica %d of cluster %q answers at this address", other.ID, other.Cluster)
	}
	id := *cmp.Or(other.ClusterID, new(""))
	// Only an earlier program is known by its list. With Config.Found a list may be that of a
	// cluster which has ended.
	if other.ClusterID == nil && other.List != nil {
		id = idOf(other.List.Founded)
	}
	if other.List != nil && other.List.newer(r.Members()) || id != "" && id != r.ClusterID() {
		r.fetchList(context.Background(), client, m)
	}
	if own := r.ClusterID(); id != "" && id != own && !planted.Bug("requests carry no id") {
		return member{}, otherCluster{id, cmp.Or(own, "this replica's")}
	}
	r.noteProgram(m.ID, other.ClusterID == nil)
	return other, nil
}

// awaitNumber keeps a replica without a journal waiting while it has no number, and only clusters
// answer that do not count it as their member. Its connections would displace a member of theirs.
func (r *Replica) awaitNumber() error {
	for said := time.Now().Add(answerTime - sayEvery); r.ClusterID() == ""; time.Sleep(fetchPause) {
		if r.stopping.Load() {
			return ErrStopping
		}
		begun := slices.ContainsFunc(r.askAll(), func(m member) bool { return m.Begun })
		r.showForeign()
		if begun || len(r.foreign()) == 0 {
			break
		}
		why := r.explain("")
		r.waits.Store(&why)
		if time.Since(said) >= sayEvery && r.cfg.Waits != nil {
			said = time.Now()
			r.cfg.Waits(why)
		}
	}
	return nil
}

// Running tells whether the loop has begun. It has not while the replica joins its cluster, which
// it does again after it has left an epoch. Any goroutine may call it.
func (r *Replica) Running() bool { return r.running.Load() }

// Waits says what a replica that has not joined its cluster yet waits for; empty: nothing. Any
// goroutine may call it.
func (r *Replica) Waits() string {
	if w := r.waits.Load(); w != nil && !r.running.Load() {
		return *w
	}
	return ""
}
