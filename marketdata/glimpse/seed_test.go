package glimpse_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"exchange/marketdata/depth"
	"exchange/marketdata/feed"
	"exchange/marketdata/glimpse"
	"exchange/marketdata/itch"
)

// wholeFeed is an archive that has every message, unless it is damaged.
type wholeFeed struct {
	store   *feed.Store
	damaged atomic.Bool
}

func (*wholeFeed) First() uint64 { return 1 }

func (a *wholeFeed) Read(number uint64) ([][]byte, uint64) {
	if a.damaged.Load() && number > 1000 {
		return nil, 0
	}
	message, _ := a.store.Read(number)
	return [][]byte{message}, number
}

// archivedDay returns a store that has dropped the beginning of its feed, and its archive.
func archivedDay() (*feed.Store, *wholeFeed) {
	archive, small := &wholeFeed{store: feed.NewStore(1 << 30)}, feed.NewStore(0)
	publish(archive.store, newDay(3, 300), 100_000)
	publish(small, newDay(3, 300), 100_000)
	small.UseArchive(archive)
	return small, archive
}

func always() bool { return true }

func wantImage(t *testing.T, keeper *glimpse.Keeper, whole *feed.Store) {
	t.Helper()
	image, err := keeper.Image(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer image.Release()
	if want := len(builtFrom(t, whole, whole.Next())) + 1; image.Next != whole.Next() || image.Messages != want {
		t.Errorf("%d messages up to %d, want %d up to %d", image.Messages, image.Next, want, whole.Next())
	}
}

// The first client gets its books from the archive, and no other replica builds any for it.
func TestNoBooksWithoutAClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store, archive := archivedDay()
		keeper := glimpse.NewKeeper(store, glimpse.KeeperConfig{Archived: always,
			Seed: func(context.Context) (*depth.Builder, uint64, error) {
				t.Error("another replica was asked")
				return nil, 0, errors.New("no")
			}})
		defer keeper.Close()
		time.Sleep(time.Minute)
		if s := keeper.Status(); s.Next != 1 || s.Orders != 0 {
			t.Errorf("without a client: %+v", s)
		}
		wantImage(t, keeper, archive.store)

		left := store.Next()
		store.Append(left, itch.Append(nil, &itch.Message{Type: 'H', Locate: 1, Stock: abc, Code: 'H'}))
		store.Publish()
		time.Sleep(time.Minute)
		if s := keeper.Status(); s.Next != left {
			t.Errorf("the books went on to %d after the client had left at %d", s.Next, left)
		}
	})
}

func TestBooksWithoutAnArchiveBeginBeforeMessagesAreDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store, d := feed.NewStore(6*feed.ChunkSize), newDay(3, 300)
		keeper := glimpse.NewKeeper(store, glimpse.KeeperConfig{MaxBehind: 1000})
		defer keeper.Close()
		for store.First() == 1 {
			publish(store, d, 10_000)
			time.Sleep(time.Second)
			if next := keeper.Status().Next; (next == 1) != (store.Fill() < 0.5) || next == 0 {
				t.Fatalf("the books are at %d with a store that is %.2f full", next, store.Fill())
			}
		}
	})
}

func TestBooksGoOnAfterARepairOfTheArchive(t *testing.T) {
	store, archive := archivedDay()
	archive.damaged.Store(true)
	keeper := glimpse.NewKeeper(store, glimpse.KeeperConfig{Archived: always})
	defer keeper.Close()
	if _, err := keeper.Image(t.Context()); !errors.Is(err, glimpse.ErrNoBooks) || keeper.Status().Next != 0 {
		t.Fatalf("with a damaged archive: %v, %+v", err, keeper.Status())
	}
	archive.damaged.Store(false)
	wantImage(t, keeper, archive.store)
}
