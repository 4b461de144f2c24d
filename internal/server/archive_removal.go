package server

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"exchange/internal/membership"
	"exchange/internal/replicaapi"
	"exchange/internal/store/archive"
)

// A member that leaves may have the last copy of archived messages. Its removal waits while the
// other members fetch them. It then needs --yes, after a warning that names what they still lack.

const (
	// leaveWait is how long a removal waits. If the leader leaves, the next leader waits again, and
	// the command gives up after 20 s.
	leaveWait = 7 * time.Second
	// leaveAgain is the time after which a request counts as a new removal, and waits again.
	leaveAgain = time.Minute
)

// leavers remembers when the removal of each member began to wait.
type leavers struct {
	mu    sync.Mutex
	since [membership.MaxID + 1]time.Time
}

func (l *leavers) waits(id int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.since[id]) > leaveAgain {
		l.since[id] = time.Now()
	}
	return time.Since(l.since[id]) < leaveWait
}

// mayLeave implements membership.Host.MayLeave.
func (r *Replica) mayLeave(id int, down bool) (warning string, err error) {
	var warnings [2]string
	var errs [2]error
	var asking sync.WaitGroup
	asking.Go(func() { warnings[0], errs[0] = r.recordsMayLeave(id, down) })
	asking.Go(func() { warnings[1], errs[1] = r.archiveMayLeave(id, down) })
	asking.Wait()
	said := slices.DeleteFunc(warnings[:], func(text string) bool { return text == "" })
	return strings.Join(said, "; warning: "), errors.Join(errs[:]...)
}

func (r *Replica) archiveMayLeave(id int, down bool) (warning string, err error) {
	const advice = ". Keep the folder archive in its journal's directory"
	own, others := r.askForGaps(id, down)
	if len(others) == 0 && own != nil && own.Bytes > 0 {
		return "no other member has said that it has the archived messages" + advice, nil
	}
	last := lastCopies(own, others)
	if len(last) == 0 {
		return "", nil
	}
	var texts []string
	for _, gap := range last[:min(len(last), gapsListed)] {
		texts = append(texts, r.describeGap(gap).Text())
	}
	if more := len(last) - gapsListed; more > 0 {
		texts = append(texts, fmt.Sprintf("and %d more ranges", more))
	}
	warning = fmt.Sprintf("member %d may have the last copy of %s", id, strings.Join(texts, ", "))
	fetched := slices.ContainsFunc(last, func(gap archive.Gap) bool { return gap.State != archive.Removed })
	if fetched && !down && r.leavers.waits(id) {
		err = membership.Again(errors.New(warning + ", which the others still lack"))
	}
	return warning + advice, err
}

// askForGaps returns the gaps of the leaving member, or nil if it does not name them. It also
// returns the gaps of each other member that does.
func (r *Replica) askForGaps(id int, down bool) (own *replicaapi.ArchiveGaps, others [][]archive.Gap) {
	client := replicaapi.NewClient(replicaapi.MemberOptions(r.cfg))
	defer client.CloseIdleConnections()
	members := r.cfg.Current()
	answers := make([]*replicaapi.ArchiveGaps, len(members))
	var asking sync.WaitGroup
	for i, m := range members {
		if m.ID == id && down {
			continue
		}
		asking.Go(func() {
			_, _ = client.Get(r.cfg.Inner(m), replicaapi.ArchivePath+"?"+replicaapi.ArchiveGapsKey, holdingsTimeout, &answers[i])
		})
	}
	asking.Wait()
	for i, m := range members {
		if m.ID == id {
			own = answers[i]
		} else if answers[i] != nil {
			others = append(others, answers[i].Gaps)
		}
	}
	return own, others
}

// lastCopies returns the messages that all other members lack, and the leaving member may have.
func lastCopies(own *replicaapi.ArchiveGaps, others [][]archive.Gap) []archive.Gap {
	if len(others) == 0 {
		return nil
	}
	lacking := others[0]
	for _, gaps := range others[1:] {
		there := without(lacking, gaps)
		lacking = without(lacking, there)
	}
	if own != nil {
		return without(lacking, own.Gaps)
	}
	// Messages that are gone or removed were given up before the member stopped answering.
	return slices.DeleteFunc(lacking, func(gap archive.Gap) bool { return gap.State != archive.Fetching })
}

// without returns the parts of some gaps that other gaps do not cover. In both lists, the gaps of a
// stream are in ascending order.
func without(gaps, covered []archive.Gap) (rest []archive.Gap) {
	byStream := map[string][]archive.Gap{}
	for _, c := range covered {
		byStream[c.Stream] = append(byStream[c.Stream], c)
	}
	for _, gap := range gaps {
		for _, c := range byStream[gap.Stream] {
			before := gap
			before.Last = min(gap.Last, c.First-1)
			rest = append(rest, before)
			gap.First = max(gap.First, c.Last+1)
		}
		rest = append(rest, gap)
	}
	return slices.DeleteFunc(rest, func(gap archive.Gap) bool { return gap.First > gap.Last })
}
