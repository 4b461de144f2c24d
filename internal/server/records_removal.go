package server

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"exchange/internal/membership"
	"exchange/internal/records"
	"exchange/internal/replicaapi"
)

// The daily records are the journal entries of past days. A new member fetches them in the
// background, which takes time. To avoid losing records, a running member may be removed only when
// the other members have all of its daily records.

// holdingsTimeout is how long a member may take to say which daily records it has.
const holdingsTimeout = 2 * time.Second

// recordsMayLeave returns an error if the member with the given id has daily records that no other
// member has. A member that does not answer causes no error, because its host may be lost. Unless
// the other members have shown that they have all records, the result is then a warning, and the
// removal needs --yes.
func (r *Replica) recordsMayLeave(id int, down bool) (warning string, err error) {
	client := replicaapi.NewClient(replicaapi.MemberOptions(r.cfg))
	defer client.CloseIdleConnections()
	members := r.cfg.Current()
	all := make([]records.Holdings, len(members))
	var asking sync.WaitGroup
	for i, m := range members {
		if m.ID == id && down {
			continue
		}
		asking.Go(func() {
			_, _ = client.Get(r.cfg.Inner(m), replicaapi.RecordsPath+"?"+records.HoldingsKey, holdingsTimeout, &all[i])
		})
	}
	asking.Wait()
	var own records.Holdings
	for i, m := range members {
		if m.ID == id {
			own, all[i] = all[i], records.Holdings{}
		}
	}
	lacking := records.Lacking(all)
	hasSome := func(h records.Holdings) bool { return len(h.Own) > 0 }
	if r.cfg.KeepsRecords() && !slices.ContainsFunc(all, hasSome) {
		lacking = []string{"named any"}
	}
	if len(own.Own) == 0 && len(lacking) > 0 {
		return fmt.Sprintf("it did not say which daily records it has, and no other member has %s. "+
			"Keep its journal's directory: exchange trades --dir DIR --allow-early-end reads it", strings.Join(lacking, ", and ")), nil
	}
	only, found := own.OnlyHere(all)
	if !found {
		return "", nil
	}
	return "", membership.Again(fmt.Errorf("only member %d has the daily records of day %s, from entry %d on. The others "+
		"fetch them, unless records.days or their free space forbids it: run the command again later. Or move the days "+
		"elsewhere on that member's host (exchange records move -c FILE --to DIR), or stop the member to remove it without them",
		id, only.Session, only.First))
}
