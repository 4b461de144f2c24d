package contract

import (
	"errors"
	"slices"
	"testing"

	"exchange/rdmaio"
)

// The tests in package rdmaiotest check the other rules that package contract enforces. They run
// against each transport.

func TestFailedAllocationsDoNotCount(t *testing.T) {
	s := Setup{Name: "test", MaxRegion: 8, Closed: func() bool { return false }}
	noMemory := errors.New("no memory")
	fail := func(int) ([]byte, error) { return nil, noMemory }
	allocate := func(size int) ([]byte, error) { return make([]byte, 2*size), nil }
	if _, err := s.Register(0, 8, fail); !errors.Is(err, noMemory) {
		t.Fatalf("Register: %v", err)
	}
	if _, err := s.Register(0, 9, allocate); err == nil {
		t.Fatal("a region above MaxRegion was registered")
	}
	if r, err := s.Register(0, 8, allocate); err != nil || cap(r.Bytes()) != 8 {
		t.Fatalf("Register after a failure: %v, %v", r, err)
	}
	if _, err := s.AllocLocal(8, fail); !errors.Is(err, noMemory) {
		t.Fatalf("AllocLocal: %v", err)
	}
	for i := range MaxLocalAllocs + 1 {
		if _, err := s.AllocLocal(8, allocate); (err == nil) != (i < MaxLocalAllocs) {
			t.Fatalf("allocation %d: %v", i+1, err)
		}
	}
}

func TestCompletionsHoldTheirDepth(t *testing.T) {
	for depth := 1; depth <= 9; depth++ {
		c := NewCompletions(depth)
		for round := range 3 {
			var want []rdmaio.Completion
			for i := range depth {
				id := uint64(round*depth + i)
				c.Put(id, 2, 1, rdmaio.Read, rdmaio.Flushed)
				want = append(want, rdmaio.Completion{ID: id, Peer: 2, PD: 1, Opcode: rdmaio.Read, Status: rdmaio.Flushed})
			}
			got := make([]rdmaio.Completion, depth+1)
			got = got[:c.Take(got)]
			if !slices.Equal(got, want) || c.Len() != 0 {
				t.Fatalf("depth %d: got %v, want %v", depth, got, want)
			}
		}
	}
}

func TestUnpolledIncarnationsLeaveNoEvents(t *testing.T) {
	var e Events
	e.Add(rdmaio.PeerDown, 2, 1)
	for incarnation := uint64(2); incarnation < 9; incarnation++ {
		e.Add(rdmaio.PeerUp, 2, incarnation)
		e.Add(rdmaio.PeerDown, 2, incarnation)
	}
	e.Add(rdmaio.PeerUp, 2, 9)
	want := Events{{Kind: rdmaio.PeerDown, Peer: 2, Incarnation: 1}, {Kind: rdmaio.PeerUp, Peer: 2, Incarnation: 9}}
	if !slices.Equal(e, want) {
		t.Fatalf("got %v, want %v", e, want)
	}
}
