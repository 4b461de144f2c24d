package replica

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"exchange/consensus"
	"exchange/consensus/replica/epoch"
	"exchange/internal/planted"
)

// After a takeover, an operator's command may get answers from several histories of its cluster.
// The command goes to the history that the replica of its configuration file would follow, by the
// rules in takeover_rivals.go.

// histories groups the answers that FindCluster has received by history.
type histories struct {
	// own is the list of members that belongs to the configuration file. The field stored is false
	// if the directories of the file's replica are on another host. The file then belongs to no
	// history.
	own    Membership
	stored bool
	// The map all has each history under its Membership.TookOver. The map at has the TookOver that
	// each HTTP address has answered with.
	all map[uint64]*seenHistory
	at  map[string]uint64
}

// seenHistory sums up the answers of the members of one history.
type seenHistory struct {
	// list is the newest list among the answers. The field news names the members that took over.
	list Membership
	news takeOverNews
	// Each of these flags is true if it is true for at least one answer.
	runs, displaces, givenUp bool
}

func newHistories(own Membership, stored bool) *histories {
	first := &seenHistory{list: own, news: newsOfList(0, &listAnswer{List: &own})}
	all := map[uint64]*seenHistory{own.TookOver: first}
	return &histories{own: own, stored: stored, all: all, at: map[string]uint64{}}
}

// add records the answer from a member's address.
func (h *histories) add(from Member, a *listAnswer) {
	if id := a.List.idAt(from.State); id != 0 {
		from.ID = id
	}
	news := newsOfList(from.ID, a)
	h.at[from.State] = news.at
	if news.at != h.own.TookOver && h.own.hasRemoved(news.from) {
		return
	}
	seen := h.all[news.at]
	if seen == nil {
		seen = &seenHistory{list: *a.List, news: news}
		h.all[news.at] = seen
	}
	if a.List.newer(seen.list) || len(seen.list.Members) == 0 {
		seen.list = *a.List
	}
	if news.succession != nil {
		seen.news = news
	}
	seen.runs = seen.runs || news.runs
	seen.displaces = seen.displaces || news.displaces()
	seen.givenUp = seen.givenUp || news.claim == epoch.GivenUp
}

// choose returns the newest list of the history that commands should go to. Each takeover replaces
// the history before it, with two exceptions: the takeover was given up, or the earlier history
// runs and does not yield to it.
func (h *histories) choose() (Membership, error) {
	var holds *seenHistory
	for _, at := range slices.Sorted(maps.Keys(h.all)) {
		next := h.all[at]
		givenUp := h.isGivenUp(next, holds)
		switch {
		case planted.Bug("a command follows any takeover"):
			holds = next
		case givenUp && at == h.own.TookOver:
			return h.own, fmt.Errorf("this file's replica belongs to %s, which was given up. "+
				"Use the file of a member that has stayed", next.name())
		case givenUp:
		case at <= h.own.TookOver || next.displaces || !holds.runs:
			holds = next
		case !h.stored:
			return h.own, fmt.Errorf("it is not clear which market is meant, because the voters from before %s "+
				"run, and do not yield to it. Use a file on its replica's host", next.name())
		}
	}
	return holds.list, nil
}

// isGivenUp reports whether the takeover t was given up. The second argument is the history that
// would count without t, or nil if no such history has answered.
func (h *histories) isGivenUp(t, before *seenHistory) bool {
	if t.givenUp && !t.runs {
		return true
	}
	judges := before != nil && (before.list.TookOver == h.own.TookOver || t.news.follows(before.list))
	return judges && before.list.hasGivenUp(t.news)
}

func (s *seenHistory) name() string {
	return fmt.Sprintf("the takeover of %s by the replicas %v",
		time.Unix(0, int64(s.news.at)).UTC().Format(time.RFC3339), idsOfMembers(s.news.voters))
}

// rivalsOf returns the members of a list that have answered with a later takeover than the list's.
func (h *histories) rivalsOf(list Membership) (rivals consensus.Seats) {
	for _, m := range list.Members {
		if h.at[m.State] > list.TookOver {
			rivals = rivals.With(m.ID)
		}
	}
	return rivals
}
