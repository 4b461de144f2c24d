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

// An operator's command may get answers from several histories of its cluster. It goes to the one
// that the replica of its file would follow, by the rules of takeover_rivals.go.

// histories has the answers that FindCluster has got.
type histories struct {
	// own is the list of the file. If stored is false, its replica's directories are on another
	// host, so the file belongs to no history.
	own    Membership
	stored bool
	// all has the histories by their Membership.TookOver, and at has that by the member's State.
	all map[uint64]*seenHistory
	at  map[string]uint64
}

// seenHistory is what the members of one history have answered.
type seenHistory struct {
	// list is their newest one, and news has the members that took over.
	list Membership
	news takeOverNews
	// Each of these is true if it is true of any answer.
	runs, displaces, givenUp bool
}

func newHistories(own Membership, stored bool) *histories {
	first := &seenHistory{list: own, news: newsOfList(0, &listAnswer{List: &own})}
	all := map[uint64]*seenHistory{own.TookOver: first}
	return &histories{own: own, stored: stored, all: all, at: map[string]uint64{}}
}

// add takes the answer from a member's address.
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

// choose returns the newest list of the history that holds. Each takeover replaces the history
// before it, unless it was given up, or that history runs and does not yield.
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

// isGivenUp reports whether a takeover was given up. before is the history that holds without it;
// nil: none has answered.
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

// rivalsOf returns the members of a list that have answered for a later takeover.
func (h *histories) rivalsOf(list Membership) (rivals consensus.Seats) {
	for _, m := range list.Members {
		if h.at[m.State] > list.TookOver {
			rivals = rivals.With(m.ID)
		}
	}
	return rivals
}
