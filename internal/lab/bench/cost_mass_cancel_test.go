package bench

import (
	"fmt"
	"math"
	"testing"

	"exchange/book"
)

// Each of massCancellers firms cancels its quotesOfEach orders. One mass cancel alone is so short
// that the instructions of the runtime's own threads would distort its count.
const massCancellers, quotesOfEach = 50, 10

var ordersOfOthers = [2]int{1000, 200_000}

// TestMassCancelBesideOthers is the workload of BenchmarkInstructionsOfAMassCancel. Another firm's
// orders are before the cancelled orders, on the same side of the same book.
func TestMassCancelBesideOthers(t *testing.T) {
	for _, others := range ordersOfOthers {
		t.Run(fmt.Sprint(others), func(t *testing.T) {
			m, requests := marketBeforeMassCancels(others)
			before, events := m.Resting(), make([]book.Event, 0, 2*quotesOfEach)
			allocations := allocationsOf(func() {
				for i := range requests {
					m.Apply(&requests[i], events)
				}
			})
			t.Logf("%d requests, %[1]d commands, %d allocations", len(requests), allocations)
			if allocations >= massCancellers {
				t.Errorf("the mass cancels allocate %d times, and the instructions of that vary by a tenth", allocations)
			}
			if before != others+massCancellers*quotesOfEach || m.Resting() != others || m.Unfinished() != 0 {
				t.Errorf("%d of %d orders rest; work is left: %v", m.Resting(), before, m.Unfinished() != 0)
			}
		})
	}
}

func marketBeforeMassCancels(others int) (m *book.Market, requests []book.Command) {
	const firms = massCancellers + 1
	m = book.InitialMarket(book.Limits{Orders: 1 << 19, ClientIDs: 1 << 19, PriceNodes: 1000, Instruments: 1,
		Participants: firms, Sessions: firms})
	var events []book.Event
	apply := func(c book.Command) { events = m.Apply(&c, events[:0]) }
	id := func(n int) (id book.ClientID) {
		copy(id[:], fmt.Sprint("N", n))
		return id
	}
	apply(book.Command{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour()})
	apply(book.Command{Kind: book.ListInstrument, ClientID: id(0), Price: 100, Qty: 1})
	apply(book.Command{Kind: book.SystemEvent, Code: book.StartOfMarketHours})
	for firm := 1; firm <= firms; firm++ {
		session, orders, lowest := uint16(firm), others, 1000
		apply(book.Command{Kind: book.AddParticipant, ClientID: id(firm)})
		apply(book.Command{Kind: book.AddSession, ClientID: id(firm), OrigID: id(firm), Protocol: book.FIX})
		apply(book.Command{Kind: book.Logon, Session: session, InSeq: 1})
		if firm > 1 {
			orders, lowest = quotesOfEach, 900
			// A session's first cancel allocates the store of its undelivered reports.
			first := id(orders + 1)
			apply(book.Command{Kind: book.Enter, Session: session, Epoch: 1, ClientID: first, Instrument: 1, Qty: 1,
				Price: int64(lowest), TIF: book.ImmediateOrCancel})
			requests = append(requests,
				book.Command{Kind: book.MassCancel, Session: session, Epoch: 1, ClientID: id(orders), Code: book.CancelOfSession})
		}
		for n := range orders {
			apply(book.Command{Kind: book.Enter, Session: session, Epoch: 1, ClientID: id(n), Instrument: 1, Qty: 1,
				Price: int64(lowest + n%100)})
		}
	}
	return m, requests
}

// BenchmarkInstructionsOfAMassCancel fails if other firms' orders change the instructions of a mass
// cancel by more than a tenth. `make instructions` runs it.
func BenchmarkInstructionsOfAMassCancel(b *testing.B) {
	least := [2]float64{math.Inf(1), math.Inf(1)}
	for range 1 + recounts {
		for i, others := range ordersOfOthers {
			least[i] = min(least[i], countInstructions(b, "TestMassCancelBesideOthers", fmt.Sprint(others)).instructions)
			b.ReportMetric(least[i], fmt.Sprintf("instructions-beside-%d", others))
		}
		b.ReportMetric(0, "ns/op") // hides the time
		if math.Abs(least[1]-least[0]) <= least[0]/10 {
			return
		}
	}
	b.Errorf("a mass cancel takes %.0f instructions beside %d orders of others", least, ordersOfOthers)
}
