package state

import (
	"runtime"
	"testing"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/store/reports"
)

// TestHeldOutputIsBounded keeps the queue from ever being empty, as a busy replica with disks does.
// The queue must keep the order, keep the events of a command together, and use its memory again.
func TestHeldOutputIsBounded(t *testing.T) {
	var h held
	next, index := uint64(1), uint64(0)
	events := make([]book.Event, 3)
	file := func(events []book.Event) {
		if len(events)%3 != 0 {
			t.Fatalf("the events of a command are split after event %d", next)
		}
		for i := range events {
			if events[i].OutSeq != next {
				t.Fatalf("event %d is out instead of %d", events[i].OutSeq, next)
			}
			next++
		}
	}
	run := func(entries int) {
		for range entries {
			index++
			h.begin(index, 10)
			for i := range events {
				events[i].OutSeq = 3*index - 2 + uint64(i)
			}
			h.add(events, len(events))
			h.released = max(index, 100) - 100
			if index%7 == 0 {
				h.release(file)
			}
		}
	}
	run(4000)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	run(200_000)
	runtime.ReadMemStats(&after)
	if grown := after.TotalAlloc - before.TotalAlloc; grown > 1<<20 {
		t.Errorf("it has allocated %d bytes, although only %d entries wait", grown, h.waiting())
	}
	if want := 3 * h.waiting(); h.count() != want || len(h.copied().events.all()) != want || next != 3*index+1-uint64(want) {
		t.Errorf("%d events of %d entries wait, and event %d is next", h.count(), h.waiting(), next)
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
		h.add([]book.Event{{OutSeq: next}}, 1)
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

// A leader that executes a long entry must show that it makes progress, whether the events are held
// or filed, and also if each command has only one.
func TestALongEntryRaisesTheHeartbeat(t *testing.T) {
	for _, holds := range []bool{false, true} {
		o, beats := NewOutbox(new(config.Default()), reports.New(16), nil), 0
		o.Beat = func() { beats++ }
		if holds {
			o.AwaitReleases()
			o.BeginEntry(1, 10)
		}
		for range 1000 {
			o.Take(make([]book.Event, 1))
		}
		taken := beats
		o.Release(1)
		if taken < 10 || holds && beats-taken < 4 {
			t.Errorf("held %v: %d beats for 1000 commands, and %d for their release", holds, taken, beats-taken)
		}
	}
}
