package replica

import (
	"testing"
	"time"

	"exchange/consensus"
)

func TestWhenASnapshotIsDue(t *testing.T) {
	c := Config{}
	c.completeSnapshots()
	last := consensus.Position{Index: 1000, Offset: 1 << 30}
	for _, x := range []struct {
		entries, bytes uint64
		since          time.Duration
		want           bool
	}{
		{0, 0, 24 * time.Hour, false},
		{1, 100, time.Minute, false},
		{1, 100, DefaultSnapshotEvery, true},
		{DefaultSnapshotEntries, 1 << 28, time.Second, true},
		{1000, DefaultSnapshotBytes, time.Second, false},
		{1000, DefaultSnapshotBytes, 5 * time.Second, true},
	} {
		now := consensus.Position{Index: last.Index + x.entries, Offset: last.Offset + x.bytes}
		if got := c.snapshotDue(last, now, x.since, time.Second); got != x.want {
			t.Errorf("%d entries, %d bytes and %v behind the last one: %v, want %v", x.entries, x.bytes, x.since, got, x.want)
		}
	}
}

// Entries are kept for members that are away, but neither for ever nor as many as there are.
func TestWhatOtherMembersNeed(t *testing.T) {
	at := func(index uint64) consensus.Position { return consensus.Position{Index: index, Offset: index * 100} }
	now := time.Now()
	for _, x := range []struct {
		about string
		seen  map[int]memberSeen
		want  uint64
	}{
		{"both are there", map[int]memberSeen{1: {at(1000), now}, 2: {at(990), now}}, 990},
		{"one is away", map[int]memberSeen{1: {at(1000), now}, 2: {at(400), now.Add(-awayFor / 2)}}, 400},
		{"for too long", map[int]memberSeen{1: {at(1000), now}, 2: {at(400), now.Add(-2 * awayFor)}}, 1000},
		{"and lacks too much", map[int]memberSeen{1: {at(1000), now}, 2: {at(100), now}}, 1000},
		{"one is ahead", map[int]memberSeen{1: {at(1200), now}}, 1000},
	} {
		if got := needed(x.seen, at(1000), 70_000); got != x.want {
			t.Errorf("%s: needed from %d, want %d", x.about, got, x.want)
		}
	}
}
