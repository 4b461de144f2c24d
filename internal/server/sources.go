package server

import (
	"iter"
	"slices"
	"time"

	"exchange/internal/config"
	"exchange/internal/replicaapi"
)

// A replica downloads archive blocks, daily records and files of ids from the first member that has
// them. A frozen member would keep each download waiting until its timeout. So the replica first
// sends a small request to all members, and begins with those that answer.

const (
	// sourceTimeout is the timeout of the small request. Once a member has answered it, the others
	// have sourceLead to answer too.
	sourceTimeout = time.Second
	sourceLead    = 50 * time.Millisecond
)

// eachSource returns a sequence with one value for each member except this replica, beginning with
// the members that answer. The given function creates the value from the member. Each iteration
// uses the list of members that is in effect at that time.
func eachSource[T any](cfg *config.Config, client *replicaapi.Client, of func(config.Member) T) iter.Seq[T] {
	return func(yield func(T) bool) {
		for _, m := range answeringFirst(cfg, client) {
			if !yield(of(m)) {
				return
			}
		}
	}
}

// answeringFirst returns the other members, with those last that do not answer now.
func answeringFirst(cfg *config.Config, client *replicaapi.Client) []config.Member {
	others := cfg.Others()
	answers := make(chan int, len(others)) // a member's id, or 0 for no answer
	for _, m := range others {
		go func() {
			// Any status shows that the member runs, so the hash need not exist.
			status, _ := client.Get(cfg.Inner(m), replicaapi.HashPath, sourceTimeout, new(struct{}))
			if status == 0 {
				m.ID = 0
			}
			answers <- m.ID
		}()
	}
	answered := awaitAnswers(answers, len(others))
	var first, last []config.Member
	for _, m := range others {
		if slices.Contains(answered, m.ID) {
			first = append(first, m)
		} else {
			last = append(last, m)
		}
	}
	return append(first, last...)
}

// awaitAnswers receives up to count ids. It stops sourceLead after the first one that is not 0.
func awaitAnswers(answers <-chan int, count int) (ids []int) {
	var late <-chan time.Time
	for range count {
		select {
		case id := <-answers:
			ids = append(ids, id)
			if id != 0 && late == nil {
				late = time.After(sourceLead)
			}
		case <-late:
			return ids
		}
	}
	return ids
}
