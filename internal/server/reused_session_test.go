package server

import (
	"testing"

	"exchange/book"
	"exchange/internal/admin"
)

// A replica that was away for days copies the state. The operator has used its session's id again
// meanwhile, so the id does not show that its feed is of another day.
func TestAStateTransferTellsSessionsWithOneIDApart(t *testing.T) {
	all, decide := openSources(t, 2)
	begin := func(id string, sources ...*source) {
		for _, s := range sources {
			// The first NewDay ends the day's orders, and the second one changes the day.
			for _, c := range []book.Command{{Kind: book.RaiseBehaviour, Code: book.SafeVersion}, admin.NewDay(id, false),
				{Kind: book.Tick}, admin.NewDay(id, false), {Kind: book.Tick}} {
				c.Time = s.r.market.Time() + 1
				s.r.Apply(c.AppendTo(nil))
			}
			s.r.outbox.Flush(func([]uint16) {})
		}
	}
	current, away := all[0], all[1]
	begin("MONDAY", current, away)
	decide(2)
	begin("TUESDAY", current)
	begin("MONDAY", current)
	in := away.r.Stage().(*staged)
	current.take(t, in, func() {})
	if err := in.Install(); err != nil {
		t.Fatal(err)
	}
	for _, s := range all {
		if got := s.r.servedFeed(); got.Day != 4 || got.Store.Next() != current.r.outbox.Feed.Next() {
			t.Errorf("session %s is day %d, and continues at %d", got.Name, got.Day, got.Store.Next())
		}
	}
}
