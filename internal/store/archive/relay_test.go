package archive

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
)

// relays checks that a reader gets each of the first blocks, except those that are gone.
func (r *replica) relays(m *memory, blocks uint64, gone ...uint64) {
	r.t.Helper()
	for block := range blocks {
		number := block*BlockMessages + 1
		got, first := r.Read(m, number)
		want, wantFirst := fmt.Appendf(nil, "messages %d to %d\n", number, number+BlockMessages-1), number
		if slices.Contains(gone, block) {
			want, wantFirst = nil, number+BlockMessages
		}
		if !bytes.Equal(got, want) || first != wantFirst {
			r.t.Fatalf("block %d: %q from %d, want %q from %d", block, got, first, want, wantFirst)
		}
	}
}

func TestAReplicaThatCannotWriteServesItsPeersBlocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const blocks = 2*blocksAtOnce + 20
		m := newMemory("session-1")
		peer := start(t, t.TempDir(), m)
		grow(m, (blocks+4)*BlockMessages+1, peer)
		peer.spoil(m, 300)
		file := filepath.Join(t.TempDir(), "file")
		peer.must(os.WriteFile(file, nil, 0o600))
		r := start(t, filepath.Join(file, "archive"), m)
		r.o.Peers = slices.Values([]Peer{peer.Answer})
		r.relays(m, blocks, 300)
	})
}

func TestAReplicaServesRemovedBlocksThatAPeerStillHas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, r, _ := pair(t, "session-1")
		r.o.Limited = true
		r.madeRoom.Store(true)
		r.must(r.stream(m.name).removeOldest(m))
		if state := r.StateOf(m, 1); state != Removed {
			t.Fatalf("the first block is %s", state)
		}
		r.relays(m, 16)
	})
}

func TestAClosedArchiveSkipsNothing(t *testing.T) {
	m, r, _ := pair(t, "session-1")
	r.spoil(m, 0)
	r.Close()
	if _, first := r.Poll(m, 1); first != Elsewhere {
		t.Errorf("the reader is told to skip to %d", first)
	}
}
