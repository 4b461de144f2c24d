package reports

import (
	"bytes"
	"testing"

	"exchange/book"
	"exchange/internal/store/archive"
)

// The hidden reports fill more than the session's memory, and include a reset.
func TestPackedReportsStayHiddenUntilTheyAreShown(t *testing.T) {
	s := New(2 * chunkLen)
	fill(s, 300)
	var hidden []Packed
	for n := uint64(301); n <= 2000; n++ {
		hidden = append(hidden, s.Pack(numbered(n)))
	}
	reset := book.Event{Kind: book.SystemEventOccurred, Session: 1, OutSeq: 1}
	hidden = append(hidden, s.Pack(&reset))
	readsAll(t, s, 300)

	clone, loaded := s.Clone(), New(2*chunkLen)
	var b bytes.Buffer
	if err := s.Export(nil).Encode(&b); err != nil || loaded.Load(b.Bytes()) != nil {
		t.Fatal("the export cannot be loaded", err)
	}
	for _, other := range []*Store{clone, loaded} {
		readsAll(t, other, 300)
		fill(other, 400)
		readsAll(t, other, 400)
	}

	var got [1]book.Event
	for i, p := range hidden {
		want := numbered(uint64(301 + i))
		if i == len(hidden)-1 {
			want = &reset
		}
		s.Show(p)
		if last, _ := s.Last(1); last != want.OutSeq {
			t.Fatalf("report %d is the last, want %d", last, want.OutSeq)
		}
		if s.Read(1, want.OutSeq, got[:]); got[0] != *want {
			t.Fatalf("report %d: %+v", want.OutSeq, got[0])
		}
	}
}

// A receiver may have held reports of a first snapshot when it loads a second one.
func TestALoadDiscardsHiddenReports(t *testing.T) {
	sender, s := New(8*chunkLen), New(8*chunkLen)
	fill(sender, 1000)
	fill(s, 300)
	for n := uint64(301); n <= 600; n++ {
		s.Pack(numbered(n))
	}
	var b bytes.Buffer
	if err := sender.Export(s.Has()).Encode(&b); err != nil || s.Load(b.Bytes()) != nil {
		t.Fatal("the export cannot be loaded", err)
	}
	readsAll(t, s, 1000)
}

func TestArchivedChunksAreReusedUnlessAConnectionWantsThem(t *testing.T) {
	s := New(8 * recentChunks * chunkLen)
	h := host{s, t, t.TempDir()}
	s.UseArchive(archive.New(archive.Options{Dir: h.dir, Sources: s.Sources, Warn: func(err error) { t.Error(err) }}))
	last, seen := uint64(0), map[*chunk]bool{}
	add := func(chunks int) (inMemory uint64) {
		for range chunks / 16 {
			h.must(h.flush())
			for range 16 {
				last += chunkLen
				fill(s, last)
				seen[s.open[Place(1)]] = true
			}
		}
		first, _ := s.Kept(1)
		return (last + 1 - first) / chunkLen
	}
	if kept := add(3 * recentChunks); kept != recentChunks || len(seen) > recentChunks+1 {
		t.Errorf("%d chunks are in memory, and %d were allocated", kept, len(seen))
	}
	s.Follow(1, 0, last+1, nil)
	if kept := add(2 * recentChunks); kept != 2*recentChunks {
		t.Errorf("%d chunks are in memory for a slow connection", kept)
	}
	s.Follow(1, 0, last+1, nil)
	if kept := add(16); kept != recentChunks {
		t.Errorf("%d chunks are in memory after the connection has caught up", kept)
	}
	readsAll(t, s, last)
}
