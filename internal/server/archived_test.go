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
		var log strings.Builder
		r := bareReplica(archiveConfig(t))
		r.log, r.loop = zerolog.New(&log), loopInRole{newTestLoop(), role}
		r.openArchive(func() *feed.Store { return store }, func() bool { return false })
		r.archive.Fetch(state.ArchivedFeed{Store: store, Archive: r.archive}, 1)
		if got := strings.Contains(log.String(), "cannot be sent again"); got != want {
			t.Errorf("in the role %s, a loss is logged: %v; the log is %q", role, got, &log)
		}
	}
}

// archiveConfig returns the settings of a single replica with an archive. Its book is small,
// because the tests supply the feed themselves and enter no order.
func archiveConfig(t *testing.T) *config.Config {
	cfg := config.Default()
	cfg.Members, cfg.Journal.Dir = cfg.Members[:1], t.TempDir()
	cfg.Limits.Orders, cfg.Limits.ClientIDs = 1<<12, 1<<14
	return &cfg
}

// archivingReplica is a replica whose feed sessions the test supplies.
type archivingReplica struct {
	*Replica
	t           *testing.T
	served      *feed.Store
	servesEnded bool
}

func newArchivingReplica(t *testing.T, archiveBytes int) *archivingReplica {
	cfg := archiveConfig(t)
	cfg.Journal.ArchiveBytes = archiveBytes
	r := &archivingReplica{Replica: bareReplica(cfg), t: t}
	r.loop = loopInRole{newTestLoop(), "follower"}
	r.openArchive(func() *feed.Store { return r.served }, func() bool { return r.servesEnded })
	return r
}

// serveDay serves a new session of a million equal messages, and archives them as they come.
func (r *archivingReplica) serveDay(message string) *feed.Store {
	r.served = feed.NewStore(r.cfg.Feed.MaxKeptBytes)
	r.archiveFeed(r.served)
	for n := uint64(1); n <= 1<<20; n++ {
		r.served.Append(n, []byte(message))
		if n%shortFeed == 0 {
			r.served.Publish()
			flush(r.t, r.Replica)
		}
	}
	return r.served
}

// An archive with a limit may remove the feed's beginning, from which the books are built.
func TestOnlyAnArchiveWithoutALimitReplacesTheFeedInMemory(t *testing.T) {
	for limit, keeps := range map[int]bool{1 << 20: true, config.Default().Journal.ArchiveBytes: false} {
		if first := newArchivingReplica(t, limit).serveDay("a").First(); (first == 1) != keeps {
			t.Errorf("with a limit of %d bytes, memory begins with message %d", limit, first)
		}
	}
}

func TestAnEndedFeedStaysInTheArchiveWhileItIsServed(t *testing.T) {
	r := newArchivingReplica(t, config.Default().Journal.ArchiveBytes)
	ended := r.serveDay("a")
	r.servesEnded = true
	r.serveDay("b")
	reader := ended.NewArchiveReader(1)
	if got, err := reader.Next(); string(got) != "a" || ended.FirstAvailable() != 1 {
		t.Errorf("the first message is %q: %v", got, err)
	}

	r.servesEnded = false
	flush(t, r.Replica)
	reader = ended.NewArchiveReader(1)
	if _, err := reader.Next(); err != feed.ErrDropped || ended.FirstAvailable() != ended.First() {
		t.Errorf("the archive has the next session, and yet offers message %d: %v", ended.FirstAvailable(), err)
	}
}
