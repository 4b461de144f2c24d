package glimpse_test

import (
	"context"
	"reflect"
	"testing"

	"exchange/marketdata/client"
	"exchange/marketdata/depth"
	"exchange/marketdata/feed"
	"exchange/marketdata/glimpse"
)

// wholeFeed is an archive that has every message.
type wholeFeed struct{ store *feed.Store }

func (wholeFeed) First() uint64 { return 1 }

func (a wholeFeed) Read(number uint64) ([][]byte, uint64) {
	message, _ := a.store.Read(number)
	return [][]byte{message}, number
}

// After a restart of all replicas, no replica has order books, so the request for another replica's
// books (KeeperConfig.Seed) never returns. The Keeper, which builds the books for snapshots, must
// replay the archived feed without waiting for that request.
func TestTheArchiveDoesNotWaitForASeed(t *testing.T) {
	whole, small := feed.NewStore(1<<30), feed.NewStore(0)
	publish(whole, newDay(3, 300), 100_000)
	publish(small, newDay(3, 300), 100_000)
	small.UseArchive(wholeFeed{whole})
	cancelled := make(chan struct{})
	address, _, _ := port(t, small, glimpse.KeeperConfig{Seed: func(ctx context.Context) (*depth.Builder, uint64, error) {
		<-ctx.Done()
		close(cancelled)
		return nil, 0, ctx.Err()
	}}, glimpse.ServerConfig{})
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	taken, err := (&client.Snapshot{Addresses: []string{address}}).Take(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if taken.Next != whole.Next() || !reflect.DeepEqual(content(taken.Books), builtFrom(t, whole, whole.Next())) {
		t.Errorf("next %d of %d, or other books", taken.Next, whole.Next())
	}
	<-cancelled
}
