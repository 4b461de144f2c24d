package records

import (
	"crypto/sha256"
	"encoding/binary"
	"strconv"
	"strings"
	"time"

	"exchange/consensus/replica"
)

// When a cluster continues from a backup, or from a replica that an operator chose, clients may
// have seen feed messages and reports that are lost. Their numbers are used again, with another
// content. So the sessions of the feed and of OUCH get ids that nobody has seen, and whoever
// follows them begins anew. FIX has no such id: its clients have to reset their numbers, and its
// reports get other ExecIDs.

const (
	maxSessionID = 10 // bytes in MoldUDP64 and SoupBinTCP
	idBase       = 36
	sessionIDs   = 3656158440062976 // idBase to the power of maxSessionID
)

// ServedAs returns the id of a session in a history of the cluster: a hash of its own id, plus the
// millisecond in which the history began. So a session has another id in each history, and the ids
// of two sessions are equal with a chance of one in sessionIDs.
func ServedAs(session string, history time.Time) string {
	if history.IsZero() {
		return session
	}
	if !replica.HistoryIsTagged(history) {
		return servedAsUntagged(session, history)
	}
	hash := sha256.Sum256([]byte(session))
	number := (binary.BigEndian.Uint64(hash[:])%sessionIDs + uint64(history.UnixMilli())) % sessionIDs
	id := strconv.FormatUint(number, idBase)
	return strings.Repeat("0", maxSessionID-len(id)) + id
}

// servedAsUntagged is ServedAs in a history that an older program began. Clients hold these ids,
// so they must not change: the end of the session's own id, and the time in steps of 10 s.
func servedAsUntagged(session string, history time.Time) string {
	since := history.Sub(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	mark := strconv.FormatInt(int64(max(since/(10*time.Second), 0)), idBase)
	return session[max(len(session)+len(mark)-maxSessionID, 0):] + mark
}

// ExecIDSuffix returns the end of the ExecIDs in the history that began at a time. The zero time
// is the first history.
func ExecIDSuffix(history time.Time) string {
	if history.IsZero() {
		return ""
	}
	return "-" + strconv.FormatUint(uint64(history.UnixNano()), idBase)
}
