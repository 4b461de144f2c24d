package reports

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"exchange/book"
	"exchange/internal/store/archive"
)

// host is a store with room for 40 chunks, and an archive that only the test drives.
type host struct {
	*Store
	t   *testing.T
	dir string
}

func newHost(t *testing.T, dir string, peers ...archive.Peer) host {
	s := New(40 * chunkLen)
	s.UseArchive(archive.New(archive.Options{Dir: dir, Sources: s.Sources, Peers: slices.Values(peers), Warn: func(error) {}}))
	return host{s, t, dir}
}

func fill(s *Store, last uint64) {
	for _, next := s.Kept(1); next <= last; next++ {
		s.Append(numbered(next))
	}
}

func (h host) flush() error { return h.archive.Flush(func() bool { return true }) }

func (h host) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

// load trims an export of another host, and loads it. It must begin with the report first.
func (h host) load(from host, all Export, first uint64) host {
	h.t.Helper()
	all.Trim(from.archive, 0)
	var b bytes.Buffer
	h.must(all.Encode(&b))
	h.must(h.Load(b.Bytes()))
	if got, _ := h.Kept(1); got != first {
		h.t.Fatalf("the snapshot begins with report %d, want %d", got, first)
	}
	return h
}

func (h host) restarted(first uint64) host {
	h.t.Helper()
	return newHost(h.t, h.dir).load(h, h.Export(nil), first)
}

func TestASnapshotOmitsOnlySyncedReports(t *testing.T) {
	h, first := newHost(t, t.TempDir()), uint64(1)
	for _, last := range []uint64{256, 511, 512, 513, 5000} {
		fill(h.Store, last)
		h.restarted(first)
		h.must(h.flush())
		first = (last/chunkLen-1)*chunkLen + 1
		h = h.restarted(first)
		readsAll(t, h.Store, last)
	}
}

func TestALostArchiveIsWrittenAgainBeforeASnapshot(t *testing.T) {
	h := newHost(t, t.TempDir())
	fill(h.Store, 10*chunkLen)
	h.must(h.flush())
	blocks := filepath.Join(h.dir, "output-00000001.blocks2")
	for _, harm := range []func() error{func() error { return os.RemoveAll(h.dir) }, func() error { return os.Truncate(blocks, 30_000) }} {
		h.must(harm())
		h.must(h.flush())
		readsAll(t, h.restarted(9*chunkLen+1).Store, 10*chunkLen)
	}
	h.must(os.RemoveAll(h.dir))
	h.must(os.WriteFile(h.dir, nil, 0o600))
	if h.flush() == nil {
		t.Error("an archive that cannot be written reports no error")
	}
	h.restarted(1)
}

func TestTheArchiveOfALaterGenerationTrimsNothing(t *testing.T) {
	h := newHost(t, t.TempDir())
	fill(h.Store, 10*chunkLen)
	before := h.Export(nil)
	h.Append(numbered(1))
	fill(h.Store, 5*chunkLen)
	h.must(h.flush())
	newHost(t, h.dir).load(h, before, 1)
}

func TestOmittedReportsComeFromAPeer(t *testing.T) {
	peer := newHost(t, t.TempDir())
	fill(peer.Store, 10*chunkLen)
	peer.must(peer.flush())
	for _, saves := range []bool{true, false} {
		h := newHost(t, t.TempDir(), peer.archive.Answer)
		h.saves = saves
		readsAll(t, h.load(peer, peer.Export(nil), 9*chunkLen+1).Store, 10*chunkLen)
	}
}

func TestAReplicaWithoutAnArchiveSkipsOnlyWhatNoPeerHas(t *testing.T) {
	peer := newHost(t, t.TempDir())
	for last := uint64(chunkLen); last <= 100*chunkLen; last += chunkLen {
		fill(peer.Store, last)
		peer.must(peer.flush())
	}
	unarchived := func(ask archive.Peer) *Store {
		s := New(2 * chunkLen)
		s.ReadArchive(archive.New(archive.Options{Dir: t.TempDir(), Sources: s.Sources, Limited: true, ReadOnly: true,
			Peers: slices.Values([]archive.Peer{ask}), Warn: func(error) {}}))
		fill(s, 100*chunkLen)
		return s
	}
	readsAll(t, unarchived(peer.archive.Answer), 100*chunkLen)

	twin := unarchived(nil)
	oldest, _ := twin.Kept(1)
	if _, first := unarchived(twin.archive.Answer).ReadAvailable(1, 1, make([]book.Event, 1)); first != oldest {
		t.Errorf("without any archive, the resend continues at %d, want %d", first, oldest)
	}
}

// A power cut has taken all blocks after the snapshot, which are more than memory holds.
func TestAReplayRefillsTheArchive(t *testing.T) {
	h := newHost(t, t.TempDir())
	fill(h.Store, 10*chunkLen)
	h.must(h.flush())
	h = h.restarted(9*chunkLen + 1)
	replayed := h.Clone()
	fill(replayed, 100*chunkLen)
	h.Replace(replayed)
	h.must(h.flush())
	readsAll(t, h.restarted(99*chunkLen+1).Store, 100*chunkLen)
}
