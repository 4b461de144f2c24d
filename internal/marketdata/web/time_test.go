package web

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"exchange/book"
)

// TestRESTHasAllThatWasDecided checks that an answer includes the last committed command, however
// many feed messages were unread when the request arrived.
func TestRESTHasAllThatWasDecided(t *testing.T) {
	v := openWebVenue(t)
	r := v.replica(nil)
	for i, unread := range []int{sliceMessages - len(v.messages), sliceMessages, 1, sliceMessages - 1, sliceMessages + 1, 3 * sliceMessages} {
		for range unread {
			v.order(book.Buy, 1, 1000+int64(v.names))
		}
		r.news()
		best := 1000 + v.names - 1
		if _, body, _ := r.get("/products/ABC-USD/book"); !strings.Contains(body, fmt.Sprintf(`"bids":[["%d.%02d","1",1]]`, best/100, best%100)) {
			t.Errorf("question %d, after %d messages: the best bid is %d, the answer %s", i+1, unread, best, body)
		}
	}
}

// TestAQuietWeekendIsTheSameOnEveryReplica makes a trade on a Friday, and then lets the weekend
// pass. One replica is first asked on Friday, another on Monday, and a third starts on Monday. All
// must give the trade the same date, and report no volume for the last 24 hours.
func TestAQuietWeekendIsTheSameOnEveryReplica(t *testing.T) {
	v := openWebVenue(t)
	v.time = time.Date(2026, 3, 13, 20, 59, 0, 0, time.UTC).UnixNano()
	v.trade(2)
	early, late := v.replica(nil), v.replica(nil)
	if _, body, _ := early.get("/products/ABC-USD/stats"); !strings.Contains(body, `"volume":"1"`) {
		t.Errorf("on Friday: %s", body)
	}
	v.time = time.Date(2026, 3, 16, 21, 30, 0, 0, time.UTC).UnixNano()
	early.news()
	late.news()
	third := v.replica(nil)
	third.store.Publish()
	for _, path := range []string{"/products/ABC-USD/stats", "/products/ABC-USD/trades", "/products/ABC-USD/ticker", "/products/ABC-USD/book", "/products/ABC-USD/candles?granularity=86400"} {
		_, want, _ := early.get(path)
		for _, r := range []*replica{late, third} {
			if _, body, _ := r.get(path); body != want {
				t.Errorf("%s: %s and %s", path, want, body)
			}
		}
		switch {
		case strings.HasSuffix(path, "stats") && !strings.Contains(want, `"volume":"0","volume_30day":"1"`),
			strings.HasSuffix(path, "trades") && !strings.Contains(want, `"time":"2026-03-13T20:59:00.`),
			strings.HasSuffix(path, "book") && !strings.Contains(want, `"time":"2026-03-16T21:30:00.`):
			t.Errorf("%s on Monday: %s", path, want)
		}
	}
	// Monday's first orders have a later time of day than Friday's. All replicas must still date
	// them on Monday.
	v.time += int64(time.Hour)
	v.trade(2)
	for _, r := range []*replica{early, late, third} {
		r.news()
		if _, body, _ := r.get("/products/ABC-USD/trades?limit=1"); !strings.Contains(body, `"time":"2026-03-16T22:30:00.`) {
			t.Errorf("the trade on Monday: %s", body)
		}
	}
}
