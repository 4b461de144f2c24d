package replica

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"exchange/consensus"
	"exchange/consensus/replica/epoch"
	"exchange/internal/planted"
)

// A member that was away may not know the present leader, and would refuse its connections. So
// members compare their lists over HTTP whenever they are not connected, and take the newer one.

// ErrRemoved is wrapped by the error of Run when the cluster has removed this replica, or has moved
// it to other addresses.
var ErrRemoved = errors.New("this replica has left the cluster")

// compareEvery is how often a member asks those that it is not connected to.
const compareEvery = 200 * time.Millisecond

// knownMembers is the newest list that a replica knows.
type knownMembers struct {
	mu      sync.Mutex // of who replaces list
	list    atomic.Pointer[Membership]
	changed atomic.Bool            // it is, or was, not that of the configuration: it is stored
	hint    atomic.Pointer[string] // the State of a member that has a newer one
	inStep  atomic.Uint32          // Seats of the members that are connected, and have the node's list
	keep    chan struct{}          // it is to be stored
	compare chan struct{}          // the hint is new
	turn    chan struct{}          // taken by the ChangeMembers that runs

	// founding is the list that this replica has founded a cluster with, until that has its number.
	founding *Membership

	end     context.CancelFunc
	running sync.WaitGroup
}

// foundWith makes the known list that of a new cluster, which has no number yet.
func (k *knownMembers) foundWith(list Membership) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.founding = &list
	k.list.Store(&list)
}

// Members returns the newest list that this replica knows. Any goroutine may call it.
func (r *Replica) Members() Membership { return *r.known.list.Load() }

// Hear takes the list of another member, if that is newer. It is for embedded replicas, whose owner
// transports it; others compare their lists by themselves.
func (r *Replica) Hear(list Membership) { r.hear(list) }

func (r *Replica) hear(list Membership) {
	k := &r.known
	k.mu.Lock()
	defer k.mu.Unlock()
	was := r.Members()
	if r.CheckCluster(idOf(list.Founded)) != nil && !planted.Bug("a list of another cluster is taken") || !list.newer(was) {
		return
	}
	list = r.cfg.withOwnAddresses(list)
	if list.Version > 0 {
		k.changed.Store(true)
	} else if r.cfg.Join == "" {
		list.Members = r.cfg.Members // configurations may differ in members without a vote
	}
	k.list.Store(&list)
	r.keepSoon()
	r.park.Wake()
	yields := r.storage != nil && list.TookOver > was.TookOver // it ends when it has done that
	if err := r.unlisted(list); err != nil && r.shown.Load().used && r.unlisted(was) == nil && !r.running.Load() && !yields {
		r.Fail(err) // it was removed while it was away. A replica that runs ends in its loop
	}
}

func (r *Replica) inStep() consensus.Seats { return consensus.Seats(r.known.inStep.Load()) }

func (r *Replica) keepSoon() {
	select {
	case r.known.keep <- struct{}{}:
	default:
	}
}

// unlisted says why this process is not the member of a list; nil: it is. A founder may listen on
// another name of its address.
func (r *Replica) unlisted(list Membership) error {
	own, _ := r.cfg.member(r.cfg.ID)
	switch listed, is := list.Member(r.cfg.ID); {
	case !is:
		return fmt.Errorf("%w: replica %d is not a member. To use it, add it to the cluster (member add)", ErrRemoved, r.cfg.ID)
	case listed.Since > 0 && !listed.samePlace(own) && r.cfg.Join != "":
		return fmt.Errorf("%w: replica %d was moved to %s, and this process is at %s. If that is this host, start it again",
			ErrRemoved, r.cfg.ID, listed.place(), own.place())
	case listed.Since > 0 && !listed.samePlace(own):
		return fmt.Errorf("%w: replica %d is at %s, and this process is at %s. Correct its addresses, or move it here (member move)",
			ErrRemoved, r.cfg.ID, listed.place(), own.place())
	}
	return nil
}

// awaitListed keeps a replica waiting that is no member by the known list. Its connections would
// replace those of the process that has its id.
func (r *Replica) awaitListed() error {
	for said := (time.Time{}); !r.stopping.Load(); time.Sleep(fetchPause) {
		why := r.unlisted(r.Members())
		if why == nil {
			return nil
		}
		r.waits.Store(new(why.Error()))
		if time.Since(said) >= sayEvery && r.cfg.Waits != nil {
			said = time.Now()
			r.cfg.Waits(why.Error())
		}
	}
	return ErrStopping
}

// StoredMembers returns the list that a replica has stored, or else Config.Members as version 0. Of
// cfg it uses Cluster, ID, Dir, Journal and Members.
func StoredMembers(cfg *Config) (Membership, error) {
	list, _, err := cfg.storedMembers()
	return list, err
}

func (c *Config) storedMembers() (list Membership, stored bool, err error) {
	f, err := c.membersFile()
	stored = err == nil && f.Members != nil && f.Cluster == c.Cluster && f.ID == c.ID
	if stored {
		list = *f.Members
	}
	if own := f.Record.Begun.Founded; own != 0 && list.Founded != 0 && list.Founded != own {
		list = Membership{} // an earlier program took another cluster's list. The journal has the right one
	}
	if !stored || list.Version == 0 && (c.Join == "" || list.Members == nil) {
		list.Members = c.Members
	}
	return list, stored, err
}

// loadMembers reads the known list. A host that has only Config.Join asks for it.
func (r *Replica) loadMembers() error {
	if err := r.cfg.checkDirectories(); err != nil {
		return err
	}
	list, stored, err := r.cfg.storedMembers()
	if r.cfg.Journal != "" && r.cfg.Join == "" {
		err = nil // lockStorage reports it
	}
	if err == nil && r.cfg.Join != "" && (!stored || len(r.cfg.Members) == 0) {
		list, err = AwaitMembers(context.Background(), &r.cfg)
	}
	if err != nil {
		return err
	}
	if len(r.cfg.Members) == 0 {
		r.cfg.Members = list.Members
	}
	r.known.list.Store(&list)
	r.known.changed.Store(stored || r.cfg.Join != "")
	if r.cfg.Journal != "" {
		r.takeNumber(list.Founded)
	}
	return nil
}

// watchMembers starts to store and to compare the known list, until close.
func (r *Replica) watchMembers() {
	k := &r.known
	ctx, end := context.WithCancel(context.Background())
	k.end = end
	r.keepSoon()
	r.listen()
	k.running.Go(func() {
		var shown *Membership
		for last := false; !last; {
			select {
			case <-k.keep:
			case <-ctx.Done():
				last = true
			}
			r.keepIdentity()
			if list := k.list.Load(); k.changed.Load() {
				r.keepMembers(list)
				if r.cfg.MembersChanged != nil && (shown == nil || !shown.same(*list)) {
					shown = list
					r.cfg.MembersChanged(*list)
				}
			}
		}
	})
	k.running.Go(func() { r.compareMembers(ctx) })
}

// keepMembers stores the list. Only then the agreement on epochs may note other members than those
// of the configuration.
func (r *Replica) keepMembers(list *Membership) {
	var err error
	if s := r.storage; s == nil {
		f := epochFile{Cluster: r.cfg.Cluster, ID: r.cfg.ID, Members: list}
		err = f.writeTo(r.cfg.Disk(), r.cfg.path("members"))
	} else if s.opened.Load() { // otherwise it is stored by serve
		s.with(func(m *epoch.Member) { err = s.storeMembers(m, list) })
	}
	if err != nil {
		r.Fail(fmt.Errorf("replica %d stops, because it cannot store the list of members: %w", r.cfg.ID, advised(err)))
	}
}
