package reports

import (
	"bytes"
	"math/rand/v2"
	"sync"
	"testing"

	"exchange/book"
)

func report(session uint16, number uint64) *book.Event {
	return &book.Event{Kind: book.Accepted, Session: session, OutSeq: number, OrderID: number * 7}
}

// A reader that follows with a cursor sees every number once and complete, while the writer goes on
// and old ones are dropped.
func TestReportsAreReadWhileWritten(t *testing.T) {
	const last = 50_000
	s := New(4 * chunkLen)
	var readers sync.WaitGroup
	for range 4 {
		readers.Add(1)
		go func() {
			defer readers.Done()
			var batch [64]book.Event
			for cursor := uint64(0); cursor < last; {
				n, first := s.Read(3, cursor+1, batch[:])
				if n > 0 && first < cursor+1 {
					t.Errorf("asked for %d, got %d", cursor+1, first)
					return
				}
				for i := range n {
					if e := &batch[i]; e.OutSeq != first+uint64(i) || e.OrderID != 7*e.OutSeq || e.Session != 3 {
						t.Errorf("number %d is %+v", first+uint64(i), e)
						return
					}
					cursor = batch[i].OutSeq
				}
			}
		}()
	}
	for n := uint64(1); n <= last; n++ {
		s.Append(report(3, n))
	}
	readers.Wait()
	var batch [1]book.Event
	if n, first := s.Read(3, 1, batch[:]); n != 1 || first == 1 {
		t.Fatalf("number 1 is still kept beyond the bound (n=%d first=%d)", n, first)
	}
	if n, _ := s.Read(3, last+1, batch[:]); n != 0 {
		t.Fatal("a number that was not given yet can be read")
	}
	if n, _ := s.Read(9, 1, batch[:]); n != 0 {
		t.Fatal("an unknown session has reports")
	}
}

// Chunks that are out of the directory are filled again, but not while somebody who may have found
// them there is reading.
func TestReportsFillChunksAgain(t *testing.T) {
	const keep = 4
	s := New(keep * chunkLen)
	made := map[*chunk]bool{}
	next := uint64(1)
	fill := func(chunks int) (fresh int) {
		before := len(made)
		for range chunks * chunkLen {
			s.Append(report(3, next))
			next++
			all := s.session(3).state.Load().chunks
			made[all[len(all)-1]] = true
		}
		return len(made) - before
	}
	if n := fill(20); n > keep+2 {
		t.Errorf("%d chunks were made where %d are kept", n, keep)
	}
	r := s.session(3)
	seen := *r.state.Load()
	was := seen.at(seen.first)
	r.readers.Add(1)
	if n := fill(10); n < 8 {
		t.Errorf("%d chunks were made for 10 while somebody read", n)
	}
	if seen.at(seen.first) != was {
		t.Error("a chunk was filled again while somebody read in it")
	}
	r.readers.Add(-1)
	if n := fill(20); n > 1 {
		t.Errorf("%d chunks were made when nobody read any more", n)
	}
}

func TestReportsStartAgainWhenNumbersAreReset(t *testing.T) {
	s := New(4 * chunkLen)
	for n := uint64(1); n <= 10; n++ {
		s.Append(report(1, n))
	}
	_, before := s.Last(1)
	s.Append(report(1, 1))
	last, after := s.Last(1)
	if last != 1 || after == before {
		t.Fatalf("after the reset: last %d, generation %d then %d", last, before, after)
	}
	var batch [8]book.Event
	if n, first := s.Read(1, 1, batch[:]); n != 1 || first != 1 {
		t.Fatalf("read %d from %d", n, first)
	}
}

// What one replica keeps, another takes over: the same reports under the same numbers, also where
// the oldest were dropped.
func TestReportsAreTakenOver(t *testing.T) {
	s := New(2 * chunkLen)
	for n := uint64(1); n <= 3*chunkLen; n++ {
		s.Append(report(2, n))
	}
	s.Append(report(5, 1))
	copied, cloned := s.Export(nil), s.Clone()
	var was [4 * chunkLen]book.Event
	kept, oldest := s.Read(2, 1, was[:])
	// the source goes on, and fills its chunks again
	for n := uint64(3*chunkLen + 1); n <= 9*chunkLen; n++ {
		s.Append(report(2, n))
	}
	var out bytes.Buffer
	if err := copied.Encode(&out); err != nil {
		t.Fatal(err)
	}
	to := New(2 * chunkLen)
	if err := to.Load(out.Bytes()); err != nil {
		t.Fatal(err)
	}
	for what, other := range map[string]*Store{"transferred": to, "cloned": cloned} {
		var is [4 * chunkLen]book.Event
		if n, first := other.Read(2, 1, is[:]); n != kept || first != oldest || is != was {
			t.Errorf("%s: %d reports from %d became %d from %d", what, kept, oldest, n, first)
		}
		if n, first := other.Read(5, 1, is[:1]); n != 1 || first != 1 || is[0] != *report(5, 1) {
			t.Errorf("%s: session 5 has %d reports from %d: %+v", what, n, first, is[0])
		}
	}
	if err := New(1).Load(out.Bytes()[:out.Len()-1]); err == nil {
		t.Fatal("a transfer that was cut is taken")
	}
}

// Batches of any length, with other sessions and resets inside, store what single reports do.
func TestBatchesStoreTheSame(t *testing.T) {
	single, batched, random := New(70*chunkLen), New(70*chunkLen), rand.New(rand.NewPCG(1, 2))
	var numbers [2]uint64
	for session := uint16(0); numbers[0] < 200*chunkLen; {
		batched.BeginBatch()
		for range random.IntN(3 * chunkLen) {
			if random.IntN(200) == 0 {
				session ^= 1
			}
			numbers[session]++
			if session == 1 && random.IntN(1000) == 0 {
				numbers[session] = 1
			}
			single.Append(report(session, numbers[session]))
			batched.Append(report(session, numbers[session]))
		}
		batched.EndBatch()
		for session := range uint16(2) {
			last, generation := single.Last(session)
			for _, from := range []uint64{1, last, 1 + random.Uint64N(last+1)} {
				for _, in := range []uint64{generation, generation - 1} {
					var want, got [chunkLen]book.Event
					n, first, _ := single.Follow(session, in, from, want[:])
					batched.Follow(session, in, from, got[:])
					if got != want || n > 0 && got[0].OutSeq != first {
						t.Fatalf("session %d has other reports from %d in generation %d", session, from, in)
					}
				}
			}
		}
	}
}

// A replica that dies in the middle of an entry must have shown none of its reports.
func TestABatchIsPublishedAtItsEnd(t *testing.T) {
	s := New(8 * chunkLen)
	s.BeginBatch()
	const each = 2*chunkLen + 1
	for number := uint64(1); number <= each; number++ {
		s.Append(report(1, number))
		s.Append(report(2, number))
	}
	for _, want := range []uint64{0, each} {
		for session := uint16(1); session <= 2; session++ {
			if last, _ := s.Last(session); last != want {
				t.Errorf("session %d shows %d reports, want %d", session, last, want)
			}
		}
		s.EndBatch()
	}
}

// A connection reads nothing before the whole entry with its Logon is stored.
func TestCarriedOverReportsDoNotPushOutTheLogon(t *testing.T) {
	const keep, carried = 4 * chunkLen, 6000
	s, number := New(keep), uint64(0)
	add := func(kind book.EventKind, count int) {
		for range count {
			number++
			s.Append(&book.Event{Kind: kind, Session: 1, OutSeq: number})
		}
	}
	for range 2 {
		number = 0
		add(book.SessionMessageSent, 1)
		add(book.CarriedOver, carried)
		add(book.Filled, keep-chunkLen)
		if first, next := s.Kept(1); first != 1 || next != number+1 {
			t.Fatalf("the store has the reports %d to %d, want 1 to %d", first, next-1, number)
		}
	}
	add(book.Filled, carried+keep)
	if first, next := s.Kept(1); next-first > keep {
		t.Errorf("the store still has %d reports, want at most %d", next-first, keep)
	}
}
