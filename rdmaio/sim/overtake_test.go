package sim

import (
	"encoding/binary"
	"testing"

	"exchange/rdmaio"
)

// TestOvertaking checks that in some runs a later WRITE becomes visible, wholly or in part, before
// an earlier WRITE. In all runs, the last WRITE to the same bytes must win, and a READ must see all
// earlier WRITEs. A completion must mean that all earlier requests have taken effect.
func TestOvertaking(t *testing.T) {
	const writes = 8
	overtaken, parts := 0, 0
	for seed := uint64(1); seed <= 200; seed++ {
		n := New(Config{Seed: seed, MinLatency: 100, MaxLatency: 300, TornWrite: 0.5, Overtaking: 0.5})
		ps := group(t, n, 2)
		a, b := ps[1], ps[2]
		if err := b.pair[1].ModifyAccess(rdmaio.RemoteRead | rdmaio.RemoteWrite); err != nil {
			t.Fatal(err)
		}
		post := func(id uint64, op rdmaio.Opcode, remote uint64, local []byte) {
			if err := a.pair[2].PostSend(&rdmaio.WorkRequest{ID: id, Opcode: op, RemoteOffset: remote, Local: local}); err != nil {
				t.Fatal(err)
			}
		}
		a.done = a.done[:0]
		for i := range uint64(writes) {
			for word := range 4 {
				binary.LittleEndian.PutUint64(a.local[32*i+8*uint64(word):], i+1)
			}
			post(i, rdmaio.Write, 64+32*i, a.local[32*i:32*i+32])
			// All these WRITEs go to the same word, so they must stay in order.
			post(i, rdmaio.Write, 0, binary.LittleEndian.AppendUint64(nil, i+1))
		}
		post(writes, rdmaio.Read, 0, a.local[1024:1024+64+32*writes])
		word := func(i uint64, word int) bool {
			return binary.LittleEndian.Uint64(b.mem[64+32*i+8*uint64(word):]) == i+1
		}
		last := uint64(0)
		for len(a.done) == 0 || a.done[len(a.done)-1].ID != writes {
			if !n.Step() {
				t.Fatalf("seed %d: nothing goes on after %v", seed, a.done)
			}
			a.poll()
			for i := range uint64(writes - 1) {
				if !word(i, 0) && !word(i, 3) && word(i+1, 0) && word(i+1, 3) {
					overtaken++
				}
				if word(i, 0) != word(i, 3) {
					parts++
				}
			}
			if now := binary.LittleEndian.Uint64(b.mem); now < last {
				t.Fatalf("seed %d: the word fell from %d to %d", seed, last, now)
			} else {
				last = now
			}
			for _, c := range a.done {
				for i := uint64(0); i <= c.ID && i < writes; i++ {
					if c.Status != rdmaio.Success || !word(i, 0) || !word(i, 1) || !word(i, 2) || !word(i, 3) {
						t.Fatalf("seed %d: %+v, and WRITE %d is not there", seed, c, i)
					}
				}
			}
		}
		if got := binary.LittleEndian.Uint64(a.local[1024:]); got != writes {
			t.Errorf("seed %d: READ %d behind a WRITE of %d", seed, got, writes)
		}
	}
	if overtaken == 0 || parts == 0 {
		t.Errorf("overtaken %d times, seen in part %d times", overtaken, parts)
	}
}
