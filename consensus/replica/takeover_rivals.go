package replica

import (
	"fmt"
	"sync"
	"time"

	"exchange/consensus/replica/epoch"
	"exchange/rdmaio"
)

// After a takeover there may be two histories, and both may have acknowledged entries. The takeover
// wins, but no host that boots may decide that:
//
//  1. A cluster that runs yields only to a takeover that runs too.
//  2. The members of a takeover do not start while they see the older history run.
//  3. A takeover has no say once the older history has removed its voters. That gives it up.
//
// Where 1 and 2 leave both sides standing, an operator stops the old site, or gives the takeover
// up. All news of a takeover passes heeds: the lists of members, and the messages about epochs.

// stillRuns is for how long a cluster counts as running after it last had a leader and a majority.
// An election, or the restart of a voter, is no outage.
const stillRuns = 5 * time.Second

// rivals is what a replica has seen of its own history, and of the other one.
type rivals struct {
	mu sync.Mutex
	// ownRan is when this replica's history was last seen to run, and olderRan the same for a
	// history from before its takeover.
	ownRan, olderRan time.Time
	// asked: the members have been asked once since the start. Until then, the newest list of a
	// takeover that does not run waits in pending.
	asked   bool
	pending *Membership
	// ignored is the last takeover that was not heeded, and ignoredAt when it was heard of.
	ignored   takeOverNews
	ignoredAt time.Time
}

// takeOverNews is what another member says of a takeover.
type takeOverNews struct {
	at   uint64
	runs bool
	// from is the sender, and voters are those of its history. Their Since is the latest version of
	// the list at which they can have been added.
	from   Member
	voters []Member
}

func newsOfList(from int, a *listAnswer) takeOverNews {
	sender, _ := a.List.Member(from)
	return takeOverNews{at: a.List.TookOver, runs: a.Lives, from: sender, voters: a.List.voters()}
}

func newsOfMessage(in *epoch.Message) takeOverNews {
	t := in.Info.Begun.TakeOver
	base := max(t.List, 1) - 1
	news := takeOverNews{at: t.At, runs: in.Info.Lives, from: Member{ID: in.From, Since: base}}
	for id := 1; id <= rdmaio.MaxNodes; id++ {
		if t.Voters.Has(id) {
			news.voters = append(news.voters, Member{ID: id, Since: base})
		}
	}
	return news
}

// hasRemoved reports whether the list has lost a member of another history, or has given its id to
// another host.
func (m Membership) hasRemoved(theirs Member) bool {
	own, is := m.Member(theirs.ID)
	return theirs.ID != 0 && (is && own.Since > theirs.Since || !is && m.Version > theirs.Since)
}

// hasGivenUp reports whether too few voters of a takeover are left in the list.
func (m Membership) hasGivenUp(t takeOverNews) bool {
	left := 0
	for _, voter := range t.voters {
		if !m.hasRemoved(voter) {
			left++
		}
	}
	return len(t.voters) > 0 && 2*left <= len(t.voters)
}

// heeds reports whether news may be taken. That is always so unless it is of a later takeover.
func (r *Replica) heeds(t takeOverNews) bool {
	list := r.Members()
	if t.at <= list.TookOver {
		return true
	}
	removed := (list.hasRemoved(t.from) || list.hasGivenUp(t)) && !planted("a removed member has a say")
	v := &r.rivals
	v.mu.Lock()
	defer v.mu.Unlock()
	running := r.lives() || time.Since(v.ownRan) < stillRuns
	if !removed && (t.runs || v.asked && !running || planted("a host that boots ends a running cluster")) {
		return true
	}
	v.ignored, v.ignoredAt = t, time.Now()
	return false
}

// lives reports whether this replica sees a leader and a majority.
func (r *Replica) lives() bool {
	status := r.Status()
	return r.running.Load() && status.Majority && status.Leader != 0
}

// noteRunning notes that a member runs whose last takeover was at a time.
func (r *Replica) noteRunning(tookOver uint64) {
	own, v := r.Members().TookOver, &r.rivals
	v.mu.Lock()
	defer v.mu.Unlock()
	switch {
	case tookOver == own:
		v.ownRan = time.Now()
	case tookOver < own:
		v.olderRan = time.Now()
	}
}

// forgetRunning is called when an operator has seen that no history runs.
func (r *Replica) forgetRunning() {
	v := &r.rivals
	v.mu.Lock()
	defer v.mu.Unlock()
	v.ownRan, v.olderRan = time.Time{}, time.Time{}
}

// hearAnswer takes the list in a member's answer, and the takeover that it names.
func (r *Replica) hearAnswer(from int, a *listAnswer) {
	if a.Lives {
		r.noteRunning(a.List.TookOver)
	}
	news := newsOfList(from, a)
	if !r.heeds(news) {
		r.keepPending(a.List, news)
		return
	}
	if a.List.Version > 0 || r.known.changed.Load() {
		r.hear(*a.List)
	}
	// A removed replica gets no other answer. It still has to set aside what the takeover gave up.
	if s := r.storage; s != nil && s.agrees.Load() && a.Begun != nil && r.unlisted(r.Members()) != nil {
		s.with(func(m *epoch.Member) { m.Step(epoch.Message{Kind: epoch.Tell, Info: epoch.Info{Begun: *a.Begun}}) })
	}
}

func (r *Replica) keepPending(list *Membership, t takeOverNews) {
	own, v := r.Members(), &r.rivals
	v.mu.Lock()
	defer v.mu.Unlock()
	if !v.asked && !own.hasRemoved(t.from) && !own.hasGivenUp(t) && (v.pending == nil || list.newer(*v.pending)) {
		v.pending = list
	}
}

// askForTakeOver comes before a start talks about epochs. Old voters that start together would
// otherwise open the market before a member of the new site has called them.
func (r *Replica) askForTakeOver() {
	if list := r.Members(); list.Seats().Count() < len(list.Members) && !planted("a start does not ask for a takeover") {
		r.exchangeLists(thereTimeout) // long enough for a lost packet
	}
	v := &r.rivals
	v.mu.Lock()
	pending, running := v.pending, time.Since(v.ownRan) < stillRuns
	v.asked, v.pending = true, nil
	v.mu.Unlock()
	if pending != nil && !running {
		r.hear(*pending)
	}
}

// awaitsOlderHistory reports whether this replica must not start, by rule 2.
func (r *Replica) awaitsOlderHistory() bool {
	v := &r.rivals
	v.mu.Lock()
	defer v.mu.Unlock()
	return !r.running.Load() && time.Since(v.olderRan) < rememberFor && time.Since(v.ownRan) >= rememberFor &&
		!planted("a takeover starts beside a running cluster")
}

const whyOlderHistory = "the voters from before the takeover run, and may have acknowledged entries since. " +
	"To continue with the takeover, stop them. To stay with them, remove this member there (member remove)"

// describeIgnored says which takeover this replica does not heed at present; empty: none.
func (r *Replica) describeIgnored() string {
	v := &r.rivals
	v.mu.Lock()
	t, recent := v.ignored, time.Since(v.ignoredAt) < rememberFor
	v.mu.Unlock()
	list := r.Members()
	if !recent || t.at <= list.TookOver || !r.lives() {
		return ""
	}
	text := fmt.Sprintf("Replica %d belongs to a takeover of %s by the replicas %v", t.from.ID,
		time.Unix(0, int64(t.at)).UTC().Format(time.RFC3339), idsOfMembers(t.voters))
	if list.hasRemoved(t.from) || list.hasGivenUp(t) {
		return text + ". It was removed here, and has no say. Stop it, and keep clients away from it"
	}
	return text + ", which does not run. To stay with the present voters, remove those members (member remove). " +
		"To continue with the takeover, stop the present voters"
}
