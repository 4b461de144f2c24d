package replica

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"exchange/internal/planted"
)

// The file of a replica with an empty directory may be older than its cluster, and name too few
// members. But the members call each one that they miss (members_http.go). So the replica listens
// before it founds a cluster, and founds none while it hears of a member that has a history.

const (
	// listenTime is how long an empty directory waits for calls. A lone voter has nobody to ask, so
	// it waits for longer than a call to its silent host and the pause before the next one take.
	listenTime     = 2 * compareEvery
	loneListenTime = askTimeout + 2*compareEvery + 100*time.Millisecond
	// farListenTime is enough for a call with TLS from a far site.
	farListenTime = thereTimeout + 2*compareEvery
	// rememberFor is how long a call or an answer counts.
	rememberFor = 2 * time.Second
)

// listen begins the wait for calls. The ports are open.
func (r *Replica) listen() {
	wait := listenTime
	switch {
	case r.cfg.Provider.Name == "shm" && !r.cfg.strangersRanHere() || planted.Bug("founds without listening"):
		wait = 0
	case !r.cfg.isOnOneHost():
		wait = farListenTime
	case r.Members().Seats().Count() == 1:
		wait = loneListenTime
	}
	r.identity.mu.Lock()
	defer r.identity.mu.Unlock()
	r.identity.listens = time.Now().Add(wait)
}

// isOnOneHost reports whether all members have loopback addresses, so that no call comes from far.
func (c *Config) isOnOneHost() bool {
	return c.simulated != nil || !slices.ContainsFunc(c.Members, func(m Member) bool {
		host, _, _ := net.SplitHostPort(strings.TrimPrefix(m.State, "https://"))
		return host != "localhost" && !net.ParseIP(host).IsLoopback()
	})
}

// strangersRanHere tells whether Dir has counted starts of a replica that is not in Members. With
// the provider shm all members share Dir, so nobody else can call.
func (c *Config) strangersRanHere() bool {
	all, _ := os.ReadDir(c.Dir)
	return slices.ContainsFunc(all, func(file os.DirEntry) bool {
		var id int
		_, err := fmt.Sscanf(file.Name(), "replica-%d.incarnation", &id)
		_, listed := c.member(id)
		return err == nil && !listed
	})
}

// noteHistory notes that the member at an address has a history.
func (r *Replica) noteHistory(at string) {
	i := &r.identity
	i.mu.Lock()
	defer i.mu.Unlock()
	i.history, i.historian = time.Now(), at
}

// mayFound tells whether this replica may take part in founding a cluster. If it may not, why says
// so, unless it only listens.
func (r *Replica) mayFound() (may bool, why string) {
	i := &r.identity
	i.mu.Lock()
	listens, history, historian := i.listens, i.history, i.historian
	i.mu.Unlock()
	switch number := i.number.Load(); {
	case planted.Bug("founds without listening") || planted.Bug("founds beside other voters"):
		return true, ""
	case time.Since(history) < rememberFor:
		return false, fmt.Sprintf("this replica starts no new cluster, because the member at %s has the history of an existing one. "+
			"Start the other members, and this replica joins them. To give that history up, stop the members that have it", historian)
	case r.storage == nil || r.cfg.Found || r.restored.Load():
	case number != 0 && r.Members().Version > 0:
		return false, fmt.Sprintf("this replica has an empty directory, and is a member of the cluster with the id %s. "+
			"Start the other members. If all have lost their journals, start all with --found", idOf(number))
	}
	return !listens.IsZero() && !time.Now().Before(listens), ""
}

// founding returns the number for a cluster that the member of an epoch founds; 0: it may not. The
// caller has the lock of the storage.
func (s *storage) founding() uint64 {
	r, i := s.r, &s.r.identity
	if s.member.Begun().Number > 0 {
		r.restored.Store(false)
		return cmp.Or(i.number.Load(), i.draft) // for an epoch that follows one without a number
	}
	r.restored.Store(s.member.Info().Last.Index > 0)
	if may, _ := r.mayFound(); !may {
		return 0
	}
	r.changeNumber(i.number.Load(), 0) // that of a cluster which has gone silent
	return i.draft
}

// explain adds what this replica knows of other clusters to the reason why it waits. The
// caller has the lock of the storage, if there is one.
func (r *Replica) explain(why string) string {
	if s := r.storage; s != nil && s.member.Begun().Number == 0 {
		if _, held := r.mayFound(); held != "" {
			why = held
		}
	}
	if foreign := r.foreign(); len(foreign) > 0 {
		return strings.TrimPrefix(why+". "+strings.Join(foreign, ". "), ". ")
	}
	return why
}
