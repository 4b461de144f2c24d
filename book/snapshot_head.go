package book

import (
	"fmt"

	"exchange/book/internal/state"
)

// SnapshotHeadBytes is the maximum count of bytes that ReadSnapshotHead needs from the start of a
// snapshot.
const SnapshotHeadBytes = 128

// SnapshotHead has a few values from the start of a snapshot. Each field has the value that the
// Market method of the same name would return.
type SnapshotHead struct {
	Index       uint64
	Time        int64
	DayBegan    int64
	FeedSession string
}

// ReadSnapshotHead reads the first bytes of a snapshot, without restoring the market. It does not
// verify the snapshot's checksum. Any error wraps ErrSnapshot.
func ReadSnapshotHead(src []byte) (SnapshotHead, error) {
	n := len(snapshotMagic)
	if len(src) < n || string(src[:n]) < snapshotFirst || string(src[:n]) > snapshotMagic {
		return SnapshotHead{}, fmt.Errorf("%w: it does not begin with %s to %s", ErrSnapshot, snapshotFirst, snapshotMagic)
	}
	m, c := new(Market), &state.Codec{Reading: true, Format: int(src[n-1] - '0'), Bytes: src[n:]}
	m.codeCounters(c)
	if c.Format >= 5 {
		c.Values(&m.version, &m.day.began) // these must match the first fields that Market.codeDay stores
		codeFeedSession(c, &m.day.session)
	}
	if c.Err != nil {
		return SnapshotHead{}, fmt.Errorf("%w: %w", ErrSnapshot, c.Err)
	}
	return SnapshotHead{m.Index(), m.Time(), m.DayBegan(), m.FeedSession()}, nil
}
