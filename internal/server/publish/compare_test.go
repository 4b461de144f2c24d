package publish

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"exchange/internal/config"
	"exchange/internal/replicaapi"
	"exchange/marketdata/feed"

	"github.com/rs/zerolog"
)

// other starts a fake replica that serves the hashes of a feed store, like the route /v1/feed/hash.
func other(t *testing.T, session string, store *feed.Store) config.Member {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var number uint64
		if _, err := fmt.Sscanf(r.URL.String(), "/v1/feed/hash?number=%d", &number); err != nil {
			t.Errorf("asked for %s", r.URL)
		}
		number = min(number, store.Next()-1)
		h, err := store.HashAt(number)
		if err != nil {
			http.Error(w, err.Error(), http.StatusGone)
			return
		}
		fmt.Fprintf(w, `{"session":%q,"number":%d,"hash":%q}`, session, number, replicaapi.HashText(h))
	}))
	t.Cleanup(s.Close)
	return config.Member{HTTP: strings.TrimPrefix(s.URL, "http://")}
}

func storeOf(messages ...string) *feed.Store {
	s := feed.NewStore(1 << 20)
	for i, m := range messages {
		s.Append(uint64(i+1), []byte(m))
	}
	s.Publish()
	return s
}

func TestFeedsThatDifferRaiseAnAlarm(t *testing.T) {
	cfg := config.Default()
	var log bytes.Buffer
	comparison := newComparison(&cfg, cfg.FeedSession, storeOf("one", "two", "three"), zerolog.New(&log))
	same, ahead, behind := storeOf("one", "two", "three"), storeOf("one", "two", "three", "four"), storeOf("one", "two")
	for id, store := range map[int]*feed.Store{2: same, 3: ahead, 4: behind} {
		m := other(t, cfg.FeedSession, store)
		m.ID = id
		comparison.compare(m)
	}
	if at, differ := comparison.status(); at != 2 || len(differ) != 0 || log.Len() != 0 {
		t.Fatalf("equal feeds: equal at %d, differ %v, log %s", at, differ, &log)
	}
	gone := config.Member{ID: 5, HTTP: "127.0.0.1:1"}
	empty := other(t, cfg.FeedSession, storeOf())
	empty.ID = 6
	comparison.compare(gone)
	comparison.compare(empty)
	if at, differ := comparison.status(); at != 2 || len(differ) != 0 {
		t.Fatalf("who says nothing: equal at %d, differ %v", at, differ)
	}

	bad := other(t, cfg.FeedSession, storeOf("one", "TWO", "three"))
	bad.ID = 7
	renamed := other(t, "DAY2", same)
	renamed.ID = 8
	for range otherSessionsAtMost + 1 { // another session name is tolerated for a while
		if _, differ := comparison.status(); slices.Contains(differ, renamed.ID) {
			t.Fatal("another session is an alarm at once")
		}
		comparison.compare(bad)
		comparison.compare(renamed)
	}
	_, differ := comparison.status()
	slices.Sort(differ)
	if !slices.Equal(differ, []int{7, 8}) {
		t.Errorf("differ %v", differ)
	}
	if n := strings.Count(log.String(), `"level":"error"`); n != 2 || !strings.Contains(log.String(), `"other":7`) {
		t.Errorf("%d lines in the log: %s", n, &log)
	}
	// A difference stays in the status, even if the replica with that id later has the right feed.
	healed := other(t, cfg.FeedSession, same)
	healed.ID = 7
	comparison.compare(healed)
	if _, differ := comparison.status(); len(differ) != 2 {
		t.Errorf("forgotten: %v", differ)
	}
	// A replica that was only in another session raises no alarm once it has caught up.
	healed.ID = renamed.ID
	comparison.compare(healed)
	if _, differ := comparison.status(); !slices.Equal(differ, []int{7}) {
		t.Errorf("after the replica has caught up, these differ: %v", differ)
	}
}

func TestWhereALineGoes(t *testing.T) {
	for setting, want := range map[string]int{
		"127.0.0.1:9161": 1, "239.1.2.3:9161": 1, "127.0.0.1:9161,127.0.0.2:9161, 10.0.0.1:77": 3, "": 0, "nonsense": 0, "127.0.0.1:0": 0,
		"239.1.2.3:9161,127.0.0.1:9161": 0, strings.Repeat("127.0.0.1:9,", 40) + "127.0.0.1:9": 0,
	} {
		all, err := moldReceivers(setting)
		if len(all) != want || (err == nil) != (want > 0) {
			t.Errorf("%q: %v, %v", setting, all, err)
		}
		cfg := config.Default()
		cfg.Members[0].Mold = setting
		if err := cfg.Check(); (err == nil) != (want > 0 || setting == "") {
			t.Errorf("%q in a configuration: %v", setting, err)
		}
	}
}
