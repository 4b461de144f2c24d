package publish

import (
	"testing"
	"time"

	"exchange/internal/replicaapi"
	"exchange/marketdata/feed"
	"exchange/marketdata/itch"

	"github.com/rs/zerolog"
)

// The time of the last applied entry shows whether the replica has contact with a majority. After
// the end of the feed session, contact is not needed.
func TestContactWithAMajority(t *testing.T) {
	store, second := feed.NewStore(0), int64(time.Second)
	var status *replicaapi.Status
	now := 100 * second
	c := &contact{status: func() *replicaapi.Status { return status }, now: func() int64 { return now }, store: store, log: zerolog.Nop()}
	store.Append(1, itch.Append(nil, &itch.Message{Type: 'S', Code: 'O'}))
	store.Publish()
	for _, step := range []struct {
		what   string
		status *replicaapi.Status
		lost   bool
	}{
		{"the replica starts", nil, false},
		{"nothing was decided yet", &replicaapi.Status{}, false},
		{"just now", &replicaapi.Status{DecidedAt: 99 * second}, false},
		{"some time ago", &replicaapi.Status{DecidedAt: 90 * second}, true},
	} {
		status = step.status
		if (c.lost() != nil) != step.lost {
			t.Errorf("%s: %v", step.what, c.lost())
		}
	}
	store.Append(2, itch.Append(nil, &itch.Message{Type: 'S', Code: 'C'}))
	store.Publish()
	if err := c.lost(); err != nil {
		t.Errorf("after the session's end: %v", err)
	}
}
