package server

import (
	"strings"
	"testing"

	"exchange/consensus/replica"
	"exchange/internal/config"
	"exchange/internal/state"
	"exchange/marketdata/feed"

	"github.com/rs/zerolog"
)

// loopInRole is a fake loop that reports a fixed role.
type loopInRole struct {
	*testLoop
	role string
}

func (l loopInRole) Status() replica.Status { return replica.Status{Role: l.role, State: true} }

// A replica that replays its journal may ask for messages whose sequence numbers were reset since.
// No member has those messages, but that is no loss.
func TestOnlyAReplicaThatHasCaughtUpLogsALoss(t *testing.T) {
	store := feed.NewStore(1)
	for n := uint64(1); store.First() == 1; n++ {
		store.Append(n, make([]byte, 100))
	}
	store.Publish()
	for role, want := range map[string]bool{"starting": false, "learner": false, "follower": true} {
		cfg := config.Default()
		cfg.Members, cfg.Journal.Dir = cfg.Members[:1], t.TempDir()
		var log strings.Builder
		r := bareReplica(&cfg)
		r.log, r.loop = zerolog.New(&log), loopInRole{newTestLoop(), role}
		r.openArchive(func() *feed.Store { return store })
		r.archive.Fetch(state.ArchivedFeed{Store: store, Archive: r.archive}, 1)
		if got := strings.Contains(log.String(), "cannot be sent again"); got != want {
			t.Errorf("in the role %s, a loss is logged: %v; the log is %q", role, got, &log)
		}
	}
}
