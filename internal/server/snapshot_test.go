package server

import (
	"io"
	"testing"

	"exchange/book"
	"exchange/internal/state"
	"exchange/internal/store/archive"
	"exchange/marketdata/feed"
)

func snapshotOf(t *testing.T, r *Replica) io.Reader {
	t.Helper()
	copied, err := r.State("")
	if err == nil {
		err = copied.Copy()
	}
	if err != nil {
		t.Fatal(err)
	}
	copied.(*state.Copy).Trim()
	return carry(t, copied)
}

func flush(t *testing.T, r *Replica) {
	t.Helper()
	if err := r.FlushArchive(func() bool { return true }); err != nil {
		t.Fatal(err)
	}
}

func restored(t *testing.T, into *Replica, snapshot io.Reader) *staged {
	t.Helper()
	s := into.Stage().(*staged)
	if err := s.Restore(snapshot); err != nil {
		t.Fatal(err)
	}
	return s
}

func archiveOf(t *testing.T, store *feed.Store, dir string) (a *archive.Archive) {
	a = archive.New(archive.Options{Dir: dir, MaxBytes: func() int64 { return 1 << 30 }, Warn: func(err error) { t.Error(err) },
		Sources: func() []archive.Source { return []archive.Source{state.ArchivedFeed{Store: store, Archive: a}} }})
	store.UseArchive(state.ArchivedFeed{Store: store, Archive: a})
	t.Cleanup(a.Close)
	return a
}

func TestASnapshotLeavesArchivedMessagesOut(t *testing.T) {
	t.Run("old rules", func(t *testing.T) { snapshotLeavesOut(t, book.FiguresVersion-1, state.SnapshotMessages) })
	t.Run("new rules", func(t *testing.T) { snapshotLeavesOut(t, book.NewestVersion, 1<<16) })
}

func snapshotLeavesOut(t *testing.T, version byte, wholeUpTo uint64) {
	all, _ := openSources(t, 2)
	r, dir := all[0].r, t.TempDir()
	raise := book.Command{Kind: book.RaiseBehaviour, Code: version, Time: r.market.Time()}
	r.Apply(raise.AppendTo(nil))
	store := r.outbox.Feed
	store.Publish()
	for n := store.Next(); n < wholeUpTo+5000; n++ {
		store.Append(n, []byte{byte(n), byte(n >> 8)})
	}
	r.archive = archiveOf(t, store, dir)
	if first := restored(t, bareReplica(r.cfg), snapshotOf(t, r)).Outbox.Feed.First(); first != 1 {
		t.Fatalf("the snapshot begins with message %d while the archive is empty", first)
	}
	flush(t, r)
	r.archive.Close()

	// The snapshot is restored into two replicas: an empty one, and one that has only the feed's
	// first messages. In the latter, a gap separates those from the snapshot's messages.
	for _, into := range []*Replica{bareReplica(r.cfg), all[1].r} {
		back := restored(t, into, snapshotOf(t, r)).Outbox.Feed
		if want := store.Next() - 1<<16; back.First() != want {
			t.Fatalf("the snapshot begins with message %d, want %d", back.First(), want)
		}
		archiveOf(t, back, dir)
		for reader := back.NewArchiveReader(1); reader.Number() < store.Next(); {
			want, _ := store.Read(reader.Number())
			if got, err := reader.Next(); err != nil || string(got) != string(want) {
				t.Fatalf("before message %d: %q, want %q: %v", reader.Number(), got, want, err)
			}
		}
	}
}

// Staged.Replay is a variant of Staged.Apply that is told how many bytes of entries will follow.
// Both must give the same result: the output of the older entries is published, and that of the
// newest entries is held back until they meet the durability policy.
func TestAReplayHoldsTheLastEntries(t *testing.T) {
	all, decide := openSources(t, 1)
	s := all[0]
	at := holding(s)
	at.applied = uint64(len(s.entries)) + 1
	decide(1) // the snapshot includes this entry's output, which may not be sent yet
	knows, plain := restored(t, bareReplica(s.r.cfg), snapshotOf(t, s.r)), restored(t, bareReplica(s.r.cfg), snapshotOf(t, s.r))
	s.entries = nil
	decide(300)
	following := 0
	for _, payload := range s.entries {
		following += len(payload)
	}
	for _, payload := range s.entries {
		following -= len(payload)
		if knows.Replay(payload, uint64(following)) != nil || plain.Apply(payload) != nil {
			t.Fatal("an entry does not decode")
		}
	}
	knows.Outbox.Feed.Publish()
	plain.Outbox.Feed.Publish()
	if got, want := knows.Outbox.HeldEntries(), plain.Outbox.HeldEntries(); got != want || want == 0 || want >= 300 {
		t.Errorf("%d entries are held, want %d", got, want)
	}
	if knows.Has() != plain.Has() {
		t.Errorf("the stores have %s, want %s", knows.Has(), plain.Has())
	}
}
