package state

import (
	"testing"

	"exchange/book"
)

// TestHeldOutputIsBounded: the queue moves to the front of its memory while it is never empty.
func TestHeldOutputIsBounded(t *testing.T) {
	var h held
	next := uint64(1)
	for index := uint64(1); index < 4*heldEvents; index++ {
		h.begin(index, 10)
		h.add([]book.Event{{OutSeq: 2*index - 1}, {OutSeq: 2 * index}})
		h.released = index - 1
		if index%7 == 0 {
			h.release(func(events []book.Event) {
				for i := range events {
					if events[i].OutSeq != next {
						t.Fatalf("event %d is out instead of %d", events[i].OutSeq, next)
					}
					next++
				}
			})
		}
		if len(h.events) > heldEvents+100 {
			t.Fatalf("%d events have memory, %d wait", len(h.events), h.waiting())
		}
	}
}

// BenchmarkHeldWhileReplaying measures an entry of a journal that is replayed: what followed from
// the last entries is held, and each new one lets the oldest out.
func BenchmarkHeldWhileReplaying(b *testing.B) {
	const waiting, payload = 100_000, 64
	var h held
	file := func([]book.Event) {}
	next := uint64(1)
	step := func() {
		h.begin(next, payload)
		h.add([]book.Event{{OutSeq: next}})
		h.trim(waiting*payload, file)
		next++
	}
	for range waiting {
		step()
	}
	for b.Loop() {
		step()
	}
}
