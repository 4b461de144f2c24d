package export

import (
	"fmt"
	"slices"
	"time"

	"exchange/internal/records"
)

// acceptEarlyEnd follows each message about records that may end too early.
const acceptEarlyEnd = "To accept the records as far as they go, add --allow-early-end"

// earlyEnd says why a replay that has ended in an open day may lack the end of the selection. The
// result is empty if it lacks nothing.
func (q *Query) earlyEnd(result records.Result) []string {
	r := q.records
	reportsEnd := slices.ContainsFunc(result.Missing, func(g records.Gap) bool { return g.First > r.reader.Last() })
	switch behind := r.behind(); {
	case behind != nil:
		return behind
	case r.source.AllowEarlyEnd || reportsEnd:
		return nil
	case r.source.Doubt != "" && (r.reader.ReadsReplica() || q.namesTime()):
		return []string{fmt.Sprintf("the records end with entry %d, before the end of the day %s: %s. %s",
			r.reader.Last(), r.lastDay().Session, r.source.Doubt, acceptEarlyEnd)}
	case q.until.After(time.Now()) && q.until.After(result.To):
		return []string{fmt.Sprintf("--to %s has not come yet. %s", q.selection.To, acceptEarlyEnd)}
	}
	return nil
}

// namesTime reports whether the user has asked for a day or a time. Otherwise the question is what
// the places have, which a backup answers completely. A replica stands for the present instead.
func (q *Query) namesTime() bool {
	s := &q.selection
	return (s.Day != "" && s.Day != AllDays) || s.From != "" || s.To != ""
}
