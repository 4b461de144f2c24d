package web

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"exchange/book"
	"exchange/marketdata/feed"
	"exchange/marketdata/itch"

	"github.com/rs/zerolog"
)

// venueArchive is an archive with the venue's messages from the feed number first on.
type venueArchive struct {
	messages [][]byte
	first    atomic.Uint64
}

func (a *venueArchive) First() uint64 { return a.first.Load() }

func (a *venueArchive) Read(number uint64) ([][]byte, uint64) {
	if number < a.first.Load() {
		return nil, 0
	}
	return a.messages[number-1 : number], number
}

func TestNoBookWithoutASubscriber(t *testing.T) {
	store := feed.NewStore(0)
	message := itch.Append(nil, &itch.Message{Type: itch.SystemEvent, Code: 'O'})
	for n := uint64(1); n <= 17_000_000; n++ {
		store.Append(n, message)
	}
	store.Publish()
	store.UseArchive(&venueArchive{messages: [][]byte{message}})
	w := newMarket(Source{Feed: store, Archived: func() bool { return true }, Log: zerolog.Nop(), Decided: func() (uint64, int64) {
		t.Error("the market begins")
		return 0, 0
	}}, DefaultSettings())
	w.clients[new(client)] = struct{}{} // a client of the channel "user"
	if following, more, _ := w.turn(); following || more || w.market != nil {
		t.Errorf("following: %v, more: %v, market: %v", following, more, w.market != nil)
	}
}

// lateReplica returns a replica that has the beginning of the venue's feed only in its archive.
func lateReplica(v *venue) (*replica, *venueArchive) {
	r := v.replicaOn(feed.NewStore(0), true, nil)
	for r.store.First() == 1 {
		v.trade(5000)
		r.news()
	}
	archive := &venueArchive{messages: v.messages}
	r.store.UseArchive(archive)
	return r, archive
}

func TestTheFirstClientBeginsFromTheArchive(t *testing.T) {
	v := openWebVenue(t)
	v.order(book.Buy, 5, 900)
	late, _ := lateReplica(v)
	whole := v.replica(nil)
	for _, path := range []string{"book?level=3", "trades", "ticker", "stats", "candles"} {
		status, got, _ := late.get("/products/ABC-USD/" + path)
		if _, want, _ := whole.get("/products/ABC-USD/" + path); status != http.StatusOK || got != want {
			t.Errorf("%s: %d\n got %.300s\nwant %.300s", path, status, got, want)
		}
	}
	read := late.feed.market.Next()
	v.trade(2)
	late.news()
	if late.feed.turn(); late.feed.market.Next() != read {
		t.Error("the market follows the feed after the requests")
	}
}

func TestTheMarketGoesOnAfterARefusedRequest(t *testing.T) {
	late, _ := lateReplica(openWebVenue(t))
	late.feed.stopFollowing()
	if err := late.feed.currentWithin(-1); err == nil {
		t.Fatal("the request was not refused")
	}
	for more := true; more; {
		_, more, _ = late.feed.turn()
	}
	late.feed.mu.Lock()
	defer late.feed.mu.Unlock()
	if done := late.feed.market.Done(); done != late.store.Next() {
		t.Errorf("the market is at %d of %d", done, late.store.Next())
	}
}

func TestTheMarketGoesOnAfterARepairOfTheArchive(t *testing.T) {
	late, archive := lateReplica(openWebVenue(t))
	late.feed.mu.Lock()
	if _, err := late.feed.pump(func() {}); err != nil {
		t.Error(err)
	}
	late.feed.mu.Unlock()
	archive.first.Store(late.store.First())
	if status, body, _ := late.get("/products"); status != http.StatusServiceUnavailable || !strings.Contains(body, "only from") {
		t.Errorf("with a damaged archive: %d %s", status, body)
	}
	archive.first.Store(1)
	if status, body, _ := late.get("/products"); status != http.StatusOK {
		t.Errorf("after the repair: %d %s", status, body)
	}
}
