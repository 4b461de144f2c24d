package state

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"
)

// Stored hashes depend on HashBytes, so it must equal its plain definition at every length.
func TestHashBytesFillsItsLastRoundWithZeros(t *testing.T) {
	random := make([]byte, 100)
	_, _ = rand.NewChaCha8([32]byte{}).Read(random)
	for n := range len(random) {
		want := Fold(Seed^uint64(n), K5) + K2
		for round := range slices.Chunk(slices.Concat(random[:n], make([]byte, 16-n%16)), 16) {
			want = Fold(want^binary.LittleEndian.Uint64(round), binary.LittleEndian.Uint64(round[8:])^K1) + K3
		}
		if got := HashBytes(Seed, random[:n]); got != want-K3+K4 {
			t.Errorf("%d bytes have the hash %x, want %x", n, got, want-K3+K4)
		}
	}
}
