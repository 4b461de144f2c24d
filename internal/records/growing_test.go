package records

import (
	"errors"
	"runtime"
	"slices"
	"testing"

	"exchange/book"
)

// roomyVenue returns a venue whose limits are several growths above the first small tables.
func roomyVenue(t *testing.T) *venue {
	v := newEmptyVenue(t, 1, 1<<20)
	v.limits.Orders, v.limits.ClientIDs = 16*firstOrders, 16*firstIDs
	v.market = book.InitialMarket(v.limits)
	v.begin(book.KnownBehaviour())
	return v
}

// expectGrowing checks that ReplayGrowing gives each trade of the newest day once, and ends with
// the venue's market. It returns how many bytes the replay has allocated.
func (v *venue) expectGrowing() uint64 {
	v.t.Helper()
	r := v.open(v.replicas[0].dir)
	var got []trade
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	result, err := r.ReplayGrowing(v.t.Context(), Span{Session: session(v.day)}, func(s *Step) error {
		got = appendTrades(got, s.Session, s.Events)
		return nil
	})
	runtime.ReadMemStats(&after)
	must(v.t, err)
	if want := v.tradesOf(v.day, v.day); len(result.Missing) > 0 || !slices.Equal(got, want) ||
		result.Market.StreamHash() != v.market.StreamHash() {
		v.t.Fatalf("%d trades, expected %d; missing: %v", len(got), len(want), result.Missing)
	}
	return after.TotalAlloc - before.TotalAlloc
}

// outgrow enters more open orders than the first small tables hold.
func (v *venue) outgrow() {
	for v.market.Resting() <= firstOrders+firstOrders/8 {
		before, orders := v.market.Resting(), make([]book.Command, 100)
		for i := range orders {
			orders[i] = v.order(book.Buy, 500)
		}
		if v.decide(orders...); v.market.Resting() != before+len(orders) {
			v.t.Fatalf("orders are rejected beyond %d", before)
		}
	}
}

func TestAReplayTakesTheTablesThatItsDayNeeds(t *testing.T) {
	v := roomyVenue(t)
	v.decide(v.limits.Bounds().Command())
	full := uint64(book.Memory(v.limits.Orders, v.limits.ClientIDs))
	v.trade(10)
	if got := v.expectGrowing(); got > full/4 {
		t.Errorf("10 trades allocate %d bytes, and full tables have %d", got, full)
	}
	v.outgrow()
	v.trade(10)
	if got := v.expectGrowing(); got > full*2/3 {
		t.Errorf("one growth allocates %d bytes, and full tables have %d", got, full)
	}

	v.snapshot() // The next day begins with a snapshot that is too large for the first tables.
	v.newDay()
	v.snapshot()
	v.expectGrowing()

	calls, stop := 0, errors.New("stop")
	_, err := v.open(v.replicas[0].dir).ReplayGrowing(t.Context(), Span{}, func(*Step) error {
		calls++
		return stop
	})
	if calls != 1 || !errors.Is(err, stop) {
		t.Errorf("a failing visitor is called %d times: %v", calls, err)
	}
}

// Without bounds in the log, small tables would reject orders in silence.
func TestAnOldLogIsReplayedWithFullTables(t *testing.T) {
	v := roomyVenue(t)
	v.trade(10)
	v.outgrow()
	v.trade(10)
	v.expectGrowing()
}
