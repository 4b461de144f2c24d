package watch

import (
	"crypto/tls"
	"strings"
	"testing"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/marketdata/depth"
	"exchange/marketdata/itch"
	"exchange/marketdata/tape"
)

// A snapshot has no trades, so a volume that was counted after one must not look like the day's.
func TestAVolumeAfterASnapshotSaysSinceWhen(t *testing.T) {
	abc, w := itch.MakeSymbol("ABC"), &Watcher{Symbol: "ABC"}
	for _, day := range []struct {
		first uint64
		want  string
	}{{50, "volume 7 in 1 trades since 09:30:00  #52"}, {1, "volume 7 in 1 trades  #3"}} {
		w.begun(depth.NewBuilder(), day.first)
		for i, m := range []itch.Message{
			{Type: itch.StockDirectory, Locate: 1, Stock: abc, RoundLot: 1},
			{Type: itch.AddOrder, Locate: 1, Ref: 5, Side: 'B', Shares: 100, Stock: abc, Price: 10_0000},
			{Type: itch.OrderExecuted, Locate: 1, Ref: 5, Shares: 7, Match: 1},
		} {
			m.Timestamp = uint64(9*time.Hour + time.Duration(30+i)*time.Minute)
			change, err := w.Books.Apply(&m)
			if err == nil {
				err = w.take(day.first+uint64(i), nil, &change)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		ladder := tape.Ladder{Since: w.Since}
		if frame := ladder.AppendFrame(nil, w.Number, w.Books.Book("ABC")); !strings.Contains(string(frame), day.want) {
			t.Errorf("%q is not in\n%s", day.want, frame)
		}
	}
}

func TestANamedSnapshotPortGetsTLSIfItNeedsIt(t *testing.T) {
	const plain, secure = "127.0.0.1:1", "127.0.0.1:2"
	cfg, trusted := config.Default(), new(tls.Config)
	own := &cfg.Members[0]
	own.Glimpse, own.GlimpseTLS = plain, secure
	f := cluster.SeenFrom(&cfg, own, func() (*tls.Config, error) { return trusted, nil })
	for address, want := range map[string]*tls.Config{plain: nil, secure: trusted} {
		s := Source{Glimpse: []string{address}}
		if err := s.Choose(f); err != nil {
			t.Fatal(err)
		}
		if got := s.market(nil).Snapshot.TLS; got != want {
			t.Errorf("the snapshot client for %s uses TLS: %v", address, got != nil)
		}
	}
}
