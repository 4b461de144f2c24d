package replica

import (
	"cmp"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"exchange/consensus/replica/epoch"
	"exchange/internal/planted"
	"exchange/rdmaio"
)

// What a replica learns about clusters when members compare their lists: which cluster answers at
// each member's address, and which clusters count this replica as their member.

// maxClaims bounds the clusters that are remembered to have called.
const maxClaims = 8

// sighting is an answer from the address of a member.
type sighting struct {
	asked time.Time
	id    string // of the cluster that answered; empty: it has none
	name  string // of that cluster, if it is another one than this replica's
}

// listCall is a request for the list from another member.
type listCall struct {
	has     Membership // the caller's list, without its members
	at      string     // the caller's State
	number  uint64     // of its cluster
	forThis bool       // it names this replica's cluster name and id. Earlier programs name neither
	history bool       // the caller has one
	votes   bool
}

func (r *Replica) parseCall(q url.Values) listCall {
	c := listCall{at: q.Get("at"), history: q.Has("history"), votes: q.Has("votes")}
	_ = json.Unmarshal([]byte(q.Get("has")), &c.has) // a tool sends none
	c.number, _ = strconv.ParseUint(q.Get("proof"), 10, 64)
	if c.number == 0 {
		c.number = c.has.Founded
	}
	c.forThis = q.Get("cluster") == r.cfg.Cluster && q.Get("to") == strconv.Itoa(r.cfg.ID)
	return c
}

// Admits tells whether a request for Answer may come from a host that is not known as a member's.
// That is a request for the list of members which proves that its sender is, or was, a member: it
// may have been added while this replica was away, or removed without being told. A replica that
// has no cluster yet admits nobody, but takes note of a call. Any goroutine may call it.
func (r *Replica) Admits(request string) bool {
	u, err := url.ParseRequestURI(request)
	if err != nil || u.Path != membersPath || planted.Bug("only listed hosts are answered") {
		return false
	}
	q := u.Query()
	if !q.Has(queryList) || q.Has(queryEpochMessage) {
		return false
	}
	c, own := r.parseCall(q), r.identity.number.Load()
	if own == 0 && !r.Status().State {
		r.noteCall(c)
	}
	return own != 0 && subtle.ConstantTimeCompare(fmt.Append(nil, own), fmt.Append(nil, c.number)) == 1
}

// checkRequest refuses a request of another cluster. Messages about epochs name their cluster
// themselves, and package epoch has to see them.
func (r *Replica) checkRequest(q url.Values) error {
	if name := q.Get(nameKey); name != "" && name != r.cfg.Cluster && !q.Has(queryList) { // its answer has the name
		return fmt.Errorf("%w answers at this address: it has the name %q", ErrOtherCluster, r.cfg.Cluster)
	}
	err := r.CheckCluster(q.Get(clusterKey))
	if err == nil || q.Has(queryEpochMessage) {
		return nil
	}
	if c := r.parseCall(q); c.forThis && q.Has(queryList) {
		r.noteClaim(idOf(c.number))
	}
	return err
}

// noteCall has the caller asked for its list, if that may be news.
func (r *Replica) noteCall(c listCall) {
	own := r.identity.number.Load()
	if own != 0 && c.number != 0 && c.number != own {
		return
	}
	if c.forThis && c.number != 0 {
		r.noteClaim(idOf(c.number))
	}
	if c.forThis && c.history && (c.votes || !r.restored.Load()) {
		r.noteHistory(c.at)
	}
	if c.has.Version > 0 && c.has.newer(r.Members()) || own == 0 && c.forThis && c.history {
		r.known.hint.Store(&c.at)
		select {
		case r.known.compare <- struct{}{}:
		default:
		}
	}
}

func (r *Replica) noteClaim(id string) {
	i := &r.identity
	i.mu.Lock()
	defer i.mu.Unlock()
	maps.DeleteFunc(i.claims, func(_ string, at time.Time) bool { return time.Since(at) >= rememberFor })
	if _, known := i.claims[id]; known || len(i.claims) < maxClaims {
		i.claims[id] = time.Now()
	}
}

// claimedBy tells whether the cluster with an id counts this replica as its member, and whether it
// answers for a majority of the voters.
func (r *Replica) claimedBy(id string) (claims, majority bool) {
	i, seats, votes := &r.identity, r.Members().Seats(), 0
	i.mu.Lock()
	defer i.mu.Unlock()
	for member, a := range i.answers {
		if a.id == id && a.name == "" && member != 0 && seats.Has(member) {
			votes++
		}
	}
	return time.Since(i.claims[id]) < rememberFor, votes >= seats.Majority()
}

// mayBelongTo tells whether a replica that has no history may take a cluster for its own.
// Another cluster may have got most addresses of an old file. So a majority of the answers is
// enough only from a cluster that would not call this replica.
func (r *Replica) mayBelongTo(number uint64) bool {
	claims, majority := r.claimedBy(idOf(number))
	if claims || !majority {
		return claims
	}
	r.identity.mu.Lock()
	defer r.identity.mu.Unlock()
	for member, a := range r.identity.answers {
		if a.id == idOf(number) && r.identity.makesNoCall[member] {
			return true
		}
	}
	return planted.Bug("most addresses prove a cluster")
}

// noteCalling notes whether a member would call this replica if both were of one cluster. An
// earlier program may not. Nor does a member that does not list this replica: files may differ in
// members without a vote, and such a member may be started before it is added.
func (r *Replica) noteCalling(member int, a *listAnswer) {
	calls := a.Numbers
	if calls && a.List != nil {
		_, listed := a.List.Member(r.cfg.ID)
		calls = listed || a.List.Version > 0 && r.votes()
	}
	r.identity.mu.Lock()
	defer r.identity.mu.Unlock()
	r.identity.makesNoCall[member] = !calls
}

// takeAnswer takes what a member has answered about its list. from is the member that was expected
// at the address; 0: any.
func (r *Replica) takeAnswer(from int, address string, asked time.Time, a listAnswer, err error) {
	seen := sighting{asked: asked, id: idOf(a.Number)}
	if err != nil && a.Cluster != "" && a.Cluster != r.cfg.Cluster {
		seen.name = a.Cluster
	} else if err != nil && !errors.Is(err, errEarlierProgram) {
		seen.id = refusedBy(err)
		if seen.id == "" {
			seen = sighting{}
		}
	}
	r.noteSighting(from, seen)
	if from != 0 && a.Cluster == r.cfg.Cluster {
		r.noteProgram(from, !a.Numbers)
		r.noteCalling(from, &a)
	}
	if err == nil && r.isOwnCluster(from, address, &a) {
		r.hearAnswer(cmp.Or(from, a.List.idAt(address)), &a)
	}
	r.showForeign()
	r.leaveEndedCluster(from, seen.id)
}

func (r *Replica) noteSighting(from int, seen sighting) {
	r.identity.mu.Lock()
	defer r.identity.mu.Unlock()
	r.identity.answers[from] = seen
}

// noteProgram notes whether a member runs a program that knows no numbers of clusters.
func (r *Replica) noteProgram(of int, earlier bool) {
	r.identity.mu.Lock()
	defer r.identity.mu.Unlock()
	r.identity.earlier[of] = earlier
}

// isOwnCluster tells whether an answer is of this replica's cluster. A replica that has none takes
// the answer's, if that cluster counts it as its member.
func (r *Replica) isOwnCluster(from int, address string, a *listAnswer) bool {
	own := r.identity.number.Load()
	if a.Number == 0 || planted.Bug("a list of another cluster is taken") {
		// An earlier program without a journal has no number. Nor has a replica that still waits.
		return own == 0 || !a.Numbers || planted.Bug("a list of another cluster is taken")
	}
	if own != 0 && a.Number != own {
		return false
	}
	self, _ := r.cfg.member(r.cfg.ID)
	listed, is := a.List.Member(r.cfg.ID)
	if is && sameAddress(listed.State, self.State) || r.connectedTo(from) {
		r.noteClaim(idOf(a.Number))
	}
	ours := own != 0 || r.mayBelongTo(a.Number)
	if a.History && (ours || from != 0) && (a.Votes || !r.restored.Load()) {
		r.noteHistory(address)
	}
	// A backup waits beside the members that are left of its old cluster, and does not join them.
	if own == 0 && ours && (a.Lives || a.History && !r.restored.Load()) {
		r.takeNumber(a.Number)
	}
	return r.identity.number.Load() == a.Number
}

// connectedTo tells whether a member's memory is connected. That member does not call.
func (r *Replica) connectedTo(id int) bool { return id != 0 && r.running.Load() && r.inStep().Has(id) }

// sameAddress tells whether two addresses are equal, as far as they name a host.
func sameAddress(a, b string) bool {
	split := func(address string) (host, port string) {
		host, port, _ = net.SplitHostPort(strings.TrimPrefix(address, "https://"))
		if net.ParseIP(host).IsUnspecified() {
			host = ""
		}
		return host, port
	}
	host, port := split(a)
	otherHost, otherPort := split(b)
	return a == b || port != "" && port == otherPort && (host == otherHost || host == "" || otherHost == "")
}

// leaveEndedCluster is for a replica without a journal whose voters have begun a new cluster, and
// call it as their member. Without a state it has nothing to lose, and joins them.
func (r *Replica) leaveEndedCluster(from int, id string) {
	own := r.identity.number.Load()
	if r.storage != nil || own == 0 || id == "" || id == idOf(own) {
		return
	}
	switch claims, majority := r.claimedBy(id); {
	case !majority || !claims && !r.connectedTo(from):
	case !r.Status().State:
		r.changeNumber(own, 0)
	case !r.votes():
		r.Fail(r.errOutlived())
	}
}

// listensTo tells whether the agreement on epochs gets an answer. A member that has no journal yet
// follows whatever epoch it is told of, so it hears only a cluster that counts it as its member.
func (s *storage) listensTo(from Member, i *epoch.Info) bool {
	r, theirs := s.r, i.Begun.Founded
	if theirs == 0 || theirs == r.identity.number.Load() || r.identity.journal.Load() || r.mayBelongTo(theirs) {
		return true
	}
	r.noteSighting(from.ID, sighting{asked: time.Now(), id: idOf(theirs)})
	if i.Log > 0 && (!from.NonVoter || !r.restored.Load()) {
		r.noteHistory(from.State)
	}
	return false
}

// foreign is Status.Foreign.
func (r *Replica) foreign() []string {
	if all := r.identity.foreign.Load(); all != nil {
		return *all
	}
	return nil
}

// showForeign brings Status.Foreign up to date, and reports what is new in it.
func (r *Replica) showForeign() {
	i, own, inStep := &r.identity, r.ClusterID(), r.inStep()
	var all []string
	news := map[int]string{}
	if text := r.describeRival(); text != "" {
		all = append(all, text)
		if !slices.Contains(r.foreign(), text) {
			news[0] = text
		}
	}
	i.mu.Lock()
	for _, m := range r.others() {
		a, text := i.answers[m.ID], ""
		switch {
		case inStep.Has(m.ID) && time.Since(a.asked) >= rememberFor:
			continue
		case a.name != "":
			text = fmt.Sprintf("the cluster %q. Correct the address, or stop what runs there", a.name)
		case a.id == "" || a.id == own:
			continue
		case own == "":
			text = fmt.Sprintf("the cluster with the id %s, which this replica has not joined. "+
				"If this lasts, correct the addresses, or add this replica there", a.id)
		default:
			text = fmt.Sprintf("the cluster with the id %s, and this replica to %s. Correct the address, or stop what runs there. "+
				"If a new cluster was started there, stop this replica and move its directory away", a.id, own)
		}
		text = fmt.Sprintf("The address %s of replica %d belongs to %s", m.State, m.ID, text)
		all = append(all, text)
		if own != "" && !slices.Contains(r.foreign(), text) {
			news[m.ID] = text
		}
	}
	i.foreign.Store(&all)
	i.mu.Unlock()
	for id, text := range news {
		if r.cfg.Connection != nil {
			r.cfg.Connection(rdmaio.NodeID(id), text)
		}
	}
}
