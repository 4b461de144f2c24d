package leader

import (
	"testing"

	"exchange/book"
)

// The leader gives a market its first schedule. That must not replace one that an operator has just
// sent, and that is still on its way through the log.
func TestTheFirstScheduleYieldsToAnOperators(t *testing.T) {
	a := newAlone(func(*book.Limits) {})
	a.await(t, "the market opens", a.Ready)
	if _, _, has := a.market.Schedule(); has {
		t.Fatal("the market has a schedule already")
	}
	editor, err := a.Edit(func(f func()) bool { f(); return true }, func() uint64 { return 1 })
	if err != nil {
		t.Fatal(err)
	}
	defer editor.Close()
	want := a.r.Plan().Schedule
	want.BeginsAt, want.TimeZone = "17:00", "America/New_York"
	if proposed, err := editor.Propose([]book.Record{want}); !proposed || err != nil {
		t.Fatal(proposed, err)
	}
	var inFlight []book.Command
	for c := new(book.Command); a.Take(a.now, c); {
		inFlight = append(inFlight, *c)
	}
	a.now += dayEvery
	a.Tend(a.now)
	for _, c := range inFlight {
		a.apply(c)
	}
	for range 3000 {
		a.turn()
	}
	if got, _, _ := a.market.Schedule(); got != want {
		t.Errorf("the schedule is %+v, want %+v", got, want)
	}
}
