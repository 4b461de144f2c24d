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

// comparison compares this replica's feed with the feed of each other replica. It compares the two
// rolling hashes at the last feed number that both replicas have. Subscribers rely on all replicas
// sending the same message for a feed number, so a difference is an alarm. It is logged at once,
// and the status and the metrics show it for the rest of the feed session.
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

// compared has the results of the comparisons with one replica.
type compared struct {
	number        uint64 // the feed number of the last comparison, or 0
	differs       bool   // some comparison has found a difference
	otherSessions int    // how many answers in a row named another feed session
}

// alarms reports whether the replica's feed differs. Another session counts only while it lasts,
// because the replica may merely have been behind at a rollover.
func (c compared) alarms() bool { return c.differs || c.otherSessions > otherSessionsAtMost }

const (
	// compareEvery is how often each other replica is asked for its hash. compareTimeout is how
	// long it may take to answer.
	compareEvery   = time.Second
	compareTimeout = 500 * time.Millisecond
	// otherSessionsAtMost is how many answers in a row from another replica may name a feed session
	// other than this replica's. More such answers raise an alarm. A few are normal, because
	// replicas do not begin a new session at exactly the same moment.
	otherSessionsAtMost = 10
)

func newComparison(cfg *config.Config, session string, store *feed.Store, log zerolog.Logger) *comparison {
	t := &comparison{cfg: cfg, session: session, store: store, log: log, others: map[int]compared{}}
	t.client = replicaapi.NewClient(replicaapi.MemberOptions(cfg))
	return t
}

// start starts the regular comparisons. It is called once this replica has loaded the replicated
// state, and so has a feed.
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
		case <-t.ticker.Stopping(): // do not let an unreachable host delay the next feed session
		}
	})
}

// compare asks one replica for its hash, and judges the answer. It skips a replica that does not
// answer. It also skips a replica whose feed ends before the oldest message that this replica still
// stores.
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

// judge compares another replica's hash with this replica's hash at the same feed number, and
// stores the result. It logs the first difference.
func (t *comparison) judge(id int, theirs *replicaapi.FeedHash) {
	t.mu.Lock()
	was := t.others[id]
	t.mu.Unlock()
	is, ours := was, uint64(0)
	if theirs.Session != t.session {
		is.otherSessions++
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
	if is.alarms() && !was.alarms() {
		t.log.Error().Int("other", id).Uint64("number", theirs.Number).Str("session",
			t.session).Str("hash", replicaapi.HashText(ours)).
			Str("other_session", theirs.Session).Str("other_hash", theirs.Hash).Uint64("equal_at", was.number).
			Msg("the feeds of two replicas differ: subscribers may get different messages for one number; " +
				"keep both directories and logs")
	}
}

// status returns the replicas whose feed differs from this replica's. equalAt is the feed number up
// to which the remaining replicas are known to have the same feed. Replicas that have never
// answered do not count.
func (t *comparison) status() (equalAt uint64, differ []int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, o := range t.others {
		if o.alarms() {
			differ = append(differ, id)
		} else if o.number > 0 && (equalAt == 0 || o.number < equalAt) {
			equalAt = o.number
		}
	}
	return equalAt, differ
}

// Hash returns the rolling hash of the feed after the message with the given feed number. If the
// feed has not reached that number, it returns the hash after the last message.
func (f *Feed) Hash(number uint64) (replicaapi.FeedHash, error) {
	s := f.now()
	at := min(number, s.store.Next()-1)
	hash, err := s.store.HashAt(at)
	return replicaapi.FeedHash{Session: s.session, Number: at, Hash: replicaapi.HashText(hash)}, err
}
