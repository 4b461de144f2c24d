package state

import (
	"runtime"
	"slices"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/store/reports"
	"exchange/marketdata/itch"
)

// TestHeldOutputIsBounded keeps the queue from ever being empty, as a busy replica with disks does.
// The queue must keep the order, and use its memory again.
func TestHeldOutputIsBounded(t *testing.T) {
	o, index, delivered := NewOutbox(new(config.Default()), reports.New(16), nil), uint64(0), uint64(0)
	o.Deliver = func(e *book.Event) {
		delivered++
		if last, _ := o.Reports.Last(1); e.Index != delivered || last != 2*delivered {
			t.Fatalf("event %d is out after report %d, instead of event %d", e.Index, last, delivered)
		}
	}
	o.AwaitReleases()
	events := make([]book.Event, 3)
	run := func(entries int) {
		for range entries {
			index++
			events[0], events[1] = book.Event{Session: 1, OutSeq: 2*index - 1}, book.Event{Session: 1, OutSeq: 2 * index}
			events[2] = book.Event{Session: 1, Index: index}
			o.BeginEntry(index, 10)
			o.Take(events)
			if index%7 == 0 {
				o.Release(max(index, 100) - 100)
			}
		}
	}
	run(4000)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	run(200_000)
	runtime.ReadMemStats(&after)
	if grown := after.TotalAlloc - before.TotalAlloc; grown > 1<<20 {
		t.Errorf("it has allocated %d bytes, although only %d entries wait", grown, o.HeldEntries())
	}
	if want := o.HeldEntries(); len(o.held.copied().events) != 3*want || delivered != index-uint64(want) {
		t.Errorf("%d events of %d entries wait, and %d were delivered", o.held.count(), want, delivered)
	}
}

// A held event is released with the same results as if it had never been held, also after it has
// passed through a snapshot. The instrument changes its tick size between two hidden trades.
func TestHeldEventsGiveTheSameOutput(t *testing.T) {
	var events []book.Event
	for _, tick := range []int64{100, 500} {
		events = append(events,
			book.Event{Kind: book.InstrumentListed, Feed: itch.StockDirectory, Price: tick, Qty: 1},
			book.Event{Kind: book.Rested, Feed: itch.AddOrder, Side: book.Sell, Price: 8, Leaves: 3},
			book.Event{Kind: book.Filled, Feed: itch.Trade, Session: 1, OutSeq: uint64(tick/500 + 1), Match: uint64(tick),
				LastPrice: 7, LastQty: 2})
	}
	// Displayed orders trade too: first in one command with a hidden order, and then alone.
	for i, message := range []byte{itch.OrderExecuted, itch.Trade, itch.OrderExecuted, itch.OrderExecuted, itch.OrderExecuted, itch.OrderExecuted} {
		events = append(events, book.Event{Kind: book.Filled, Feed: message, Side: book.Side(i % 2), Time: int64(i) * 4e10,
			Match: uint64(600 + i), LastPrice: int64(8 + i), LastQty: int64(1 + i)})
	}
	for i := range events {
		events[i].Instrument, events[i].Index, events[i].FeedSeq = 1, uint64(1+i/3), uint64(1+i)
	}
	direct, holding, loaded := emptyOutbox(), emptyOutbox(), emptyOutbox()
	holding.AwaitReleases()
	holding.BeginEntry(1, 10)
	for command := range slices.Chunk(events, 3) {
		direct.Take(command)
		holding.Take(command)
	}
	loaded.holdAgain(*holding.held.copied())
	output := func(o *Outbox) string {
		var b strings.Builder
		feed := o.Feed.Export()
		_, _ = feed.WriteTo(&b)
		_, _ = o.figures.all.WriteTo(&b)
		_ = o.Reports.Export(nil).Encode(&b)
		return b.String()
	}
	for _, o := range []*Outbox{holding, loaded} {
		o.Feed.Publish()
		if last, _ := o.Reports.Last(1); last != 0 || o.Feed.Next() != 1 {
			t.Errorf("report %d and feed message %d are visible before their release", last, o.Feed.Next()-1)
		}
		o.Release(1)
		if output(o) != output(direct) {
			t.Errorf("the output is\n%q instead of\n%q", output(o), output(direct))
		}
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
