package publish

import (
	"fmt"
	"sync"
	"time"

	"exchange/internal/config"
	"exchange/internal/replicaapi"
	"exchange/internal/server/ticker"
	"exchange/marketdata/feed"

	"github.com/rs/zerolog"
)

// comparison compares this replica's feed with the others' by the rolling hash, at the last number
// that both have. A consumer takes any replica's message for any other's, so feeds that differ are
// an alarm: a line in the log at once, and the status and the metrics say so from then on.
type comparison struct {
	cfg     *config.Config
	session string
	store   *feed.Store
	log     zerolog.Logger
	client  *replicaapi.Client
	ticker  ticker.Ticker

	mu     sync.Mutex
	others map[int]compared
}

// compared is what the last comparison with a replica said.
type compared struct {
	number  uint64 // the hashes after it were compared; 0: never
	differs bool   // they once were not equal
	strange int    // how often in a row it had another session
}

const (
	// compareEvery is how often every other replica is asked, compareTimeout how long one may take
	// to answer.
	compareEvery   = time.Second
	compareTimeout = 500 * time.Millisecond
	// strangeAtMost is how often in a row another replica may have another session of the feed:
	// they do not begin a new one at the same moment.
	strangeAtMost = 10
)

func newComparison(cfg *config.Config, session string, store *feed.Store, log zerolog.Logger) *comparison {
	t := &comparison{cfg: cfg, session: session, store: store, log: log, others: map[int]compared{}}
	t.client = replicaapi.NewClient(replicaapi.MemberOptions(cfg))
	return t
}

// start begins to compare, once this replica has a feed of its own.
func (t *comparison) start() {
	t.ticker.Start(compareEvery, func() {
		var asking sync.WaitGroup
		for _, m := range t.cfg.Others() {
			asking.Go(func() { t.compare(m) })
		}
		asked := make(chan struct{})
		go func() {
			asking.Wait()
			close(asked)
		}()
		select {
		case <-asked:
		case <-t.ticker.Stopping(): // the next session does not wait for a lost host
		}
	})
}

// compare asks one replica. One that does not answer, or has what this one has no longer, is passed
// over.
func (t *comparison) compare(m config.Member) {
	var theirs replicaapi.FeedHash
	last := t.store.Next() - 1
	if last == 0 {
		return
	}
	_, err := t.client.Get(t.cfg.Inner(m), fmt.Sprint(replicaapi.FeedHashPath, "?number=", last), compareTimeout, &theirs)
	select {
	case <-t.ticker.Stopping():
	default:
		if err == nil && theirs.Number != 0 {
			t.judge(m.ID, &theirs)
		}
	}
}

// judge compares another replica's hash with ours.
func (t *comparison) judge(id int, theirs *replicaapi.FeedHash) {
	t.mu.Lock()
	was := t.others[id]
	t.mu.Unlock()
	is, ours := was, uint64(0)
	if theirs.Session != t.session {
		is.strange++
		if is.strange > strangeAtMost {
			is.differs = true
		}
	} else {
		var err error
		if ours, err = t.store.HashAt(theirs.Number); err != nil {
			return
		}
		is = compared{number: theirs.Number, differs: was.differs || theirs.Hash != replicaapi.HashText(ours)}
	}
	t.mu.Lock()
	t.others[id] = is
	t.mu.Unlock()
	if is.differs && !was.differs {
		t.log.Error().Int("other", id).Uint64("number", theirs.Number).Str("session",
			t.session).Str("hash", replicaapi.HashText(ours)).
			Str("other_session", theirs.Session).Str("other_hash", theirs.Hash).Uint64("equal_at", was.number).
			Msg("the feeds of two replicas differ: subscribers may get different messages for one number; keep both directories and logs")
	}
}

// status returns the highest number at which every replica that ever answered has the same feed as
// this one, and who has another.
func (t *comparison) status() (equalAt uint64, differ []int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, o := range t.others {
		if o.differs {
			differ = append(differ, id)
		} else if o.number > 0 && (equalAt == 0 || o.number < equalAt) {
			equalAt = o.number
		}
	}
	return equalAt, differ
}

// Hash returns the rolling hash after the message with a number, or after the last message if that
// has a lower number.
func (f *Feed) Hash(number uint64) (replicaapi.FeedHash, error) {
	s := f.now()
	at := min(number, s.store.Next()-1)
	hash, err := s.store.HashAt(at)
	return replicaapi.FeedHash{Session: s.session, Number: at, Hash: replicaapi.HashText(hash)}, err
}
