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
// have seen feed messages and reports that are now lost. Their sequence numbers will be used again
// for different messages. So the feed and OUCH get new session ids, which make clients start
// afresh. FIX has no session id of that kind. Its clients must reset their sequence numbers, and
// its reports get different ExecIDs.

const (
	// maxSessionID is the length of a session id in MoldUDP64 and SoupBinTCP, in bytes.
	maxSessionID = 10
	idBase       = 36
	// sessionIDs is the number of possible ids, which is idBase to the power of maxSessionID.
	sessionIDs = 3656158440062976
)

// ServedAs returns the id under which clients see a feed session. The parameter history is the time
// of the last restore, recovery or takeover. If it is zero, the id is unchanged. Otherwise the id
// is a hash of the session plus that time in milliseconds, so a session has a different id in each
// history.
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

// servedAsUntagged computes the session id for a history that an older release began. The id
// consists of the end of the session's name, and the history's time in units of 10 s. Clients know
// these ids, so the formula must not change.
func servedAsUntagged(session string, history time.Time) string {
	since := history.Sub(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))
	mark := strconv.FormatInt(int64(max(since/(10*time.Second), 0)), idBase)
	return session[max(len(session)+len(mark)-maxSessionID, 0):] + mark
}

// ExecIDSuffix returns the suffix that keeps ExecIDs unique after a restore, a recovery or a
// takeover at the given time. For the zero time, the suffix is empty.
func ExecIDSuffix(history time.Time) string {
	if history.IsZero() {
		return ""
	}
	return "-" + strconv.FormatUint(uint64(history.UnixNano()), idBase)
}
