package oldids

import (
	"testing"
	"time"

	"exchange/book"
)

func TestReplicasWriteATableInTurn(t *testing.T) {
	const ids, turn = 1_000_000, 1_000_000 * turnPerID
	for _, c := range []struct {
		before int
		waited time.Duration
		want   bool
	}{{0, 0, false}, {1, turn - 1, true}, {1, turn, false}, {2, turn, true}, {2, 2 * turn, false}} {
		s := New(Options{Before: func() int { return c.before }, Stopping: func() bool { return false }})
		if s.waitsForTurn(ids, c.waited) != c.want {
			t.Errorf("behind %d replicas, after %v: it waits: %v", c.before, c.waited, !c.want)
		}
	}
}

// The replica's turn is half an hour away, and a snapshot needs the file.
func TestATableThatIsAwaitedWaitsForNoTurn(t *testing.T) {
	l := newLeader(t)
	l.apply(book.Command{Kind: book.Enter, Session: 1, Epoch: l.market.Session(1).Epoch, Instrument: 1, Price: 1, Qty: 1,
		ClientID: id("order")}, book.Command{Kind: book.SealIDs})
	table := l.market.Sealed()
	s := New(Options{Before: func() int { return 1 << 30 }, Stopping: func() bool { return false },
		Fail: func(err error) { t.Error(err) }})
	defer s.Close()
	s.Hurry() // that was for an earlier table
	s.Keep(table)
	if !s.waitsForTurn(table.Len(), time.Minute) {
		t.Error("it does not wait for its turn")
	}
	if err := s.Await([]uint64{table.Mark()}); err != nil || !s.Has(table.Mark()) {
		t.Errorf("the table is not written: %v", err)
	}
}
