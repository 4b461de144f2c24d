package server

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"exchange/internal/membership"
	"exchange/internal/records"
	"exchange/internal/replicaapi"
)

// A member that was added fetches the earlier days by and by. So a member leaves only when the
// others have all its daily records.

// holdingsKey in the query of replicaapi.RecordsPath asks for the records.Holdings.
const holdingsKey = "holdings"

// holdingsTimeout is how long a member may take to say them.
const holdingsTimeout = 2 * time.Second

// answerHoldings also has this replica fill its gaps now, because a removal may wait for that.
func (r *Replica) answerHoldings() (io.WriterTo, error) {
	select {
	case r.records.wanted <- struct{}{}:
	default:
	}
	h, err := r.records.keeper.Holdings()
	text, _ := json.Marshal(h) // this type has no errors
	return bytes.NewReader(text), err
}

// mayLeave is membership.Host.MayLeave. A member that does not say what it has holds nothing back,
// because its host may be lost. The warning then names what the others lack.
func (r *Replica) mayLeave(id int, down bool) (warning string, err error) {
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
			_, _ = client.Get(r.cfg.Inner(m), replicaapi.RecordsPath+"?"+holdingsKey, holdingsTimeout, &all[i])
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
	if len(own.Own) == 0 && len(lacking) > 0 {
		return fmt.Sprintf("it did not say which daily records it has, and no other member has %s. "+
			"Keep its journal's directory: exchange trades --dir reads it", strings.Join(lacking, ", and ")), nil
	}
	only, found := own.OnlyHere(all)
	if !found {
		return "", nil
	}
	return "", membership.Again(fmt.Errorf("only member %d has the daily records of day %s, from entry %d on. The others "+
		"fetch them, unless records.days or their room forbids it: run the command again later. Or move the days "+
		"elsewhere on that member's host (exchange records move), or stop the member to remove it without them",
		id, only.Session, only.First))
}
