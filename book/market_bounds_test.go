package book

import (
	"errors"
	"fmt"
	"math"
	"testing"

	"exchange/book/internal/levels"
)

// appliesOrIsOutgrown applies a command. It returns false if the market panics with ErrTables.
func appliesOrIsOutgrown(m *Market, c Command) (applied bool) {
	defer func() {
		if p := recover(); p != nil {
			if err, _ := p.(error); !errors.Is(err, ErrTables) {
				panic(p)
			}
		}
	}()
	m.Apply(&c, make([]Event, 0, 16))
	m.details.limit = math.MaxInt32 // no limit on optional fields, as in the comparison with the naive book
	return true
}

// Raising and lowering the limits with SetBounds has the same effects as in the naive reference
// book, whatever the size of the tables. A market whose tables are too small behaves the same until
// it panics with ErrTables.
func TestBoundsHoldWhateverTheTables(t *testing.T) {
	reasons, outgrown := map[Reason]int{}, 0
	for _, seed := range []uint64{1, 2, 3, 17, 18, 19} { // these seeds select cluster versions that have SetBounds
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			o := newOracle(t, seed)
			bounds := func() Command {
				return Bounds{5 + o.flow.r.IntN(60), 200 + o.flow.r.IntN(3000), o.limits.PriceNodes}.Command()
			}
			if _, err := o.play(bounds(), true); err != nil {
				t.Fatal(err)
			}
			var others []*Market
			for _, size := range [][2]int{{5000, 50_000}, {12, 50_000}, {5000, 1}, {12, 300}} {
				l := o.limits
				l.Orders, l.ClientIDs, l.PriceNodes = size[0], size[1], size[1]+100
				m, err := comeBack(l, o.market)
				if err != nil {
					t.Fatal(err)
				}
				others = append(others, m)
			}
			for n := range 6000 {
				c := bounds()
				if n%300 != 0 {
					c = o.flow.command()
				}
				events, err := o.play(c, n%700 == 0)
				if err != nil {
					t.Fatal(err)
				}
				for _, e := range events {
					reasons[e.Reason]++
				}
				for i, m := range others {
					switch {
					case m == nil:
					case !appliesOrIsOutgrown(m, c):
						others[i] = nil
						outgrown++
					case m.StreamHash() != o.market.StreamHash():
						t.Fatalf("command %d %s has other events with the tables %+v", n, brief(c), m.limits)
					default: // SetBounds resets the sizes that the oracle has chosen
						m.details.limit, m.details.batchLen = o.market.details.limit, o.market.details.batchLen
					}
				}
			}
			if others[0] == nil || others[0].Hash() != o.market.Hash() {
				t.Error("the market with the largest tables has another state")
			}
		})
	}
	if outgrown == 0 || reasons[ShareOfOrdersFull] == 0 || reasons[ClientIDsFull] == 0 {
		t.Errorf("%d markets were outgrown; the reasons: %v", outgrown, reasons)
	}
}

func TestBoundsThatCannotHoldChangeNothing(t *testing.T) {
	m := InitialMarket(oracleLimits)
	apply := func(c Command) (decided bool) {
		m.Apply(&c, nil)
		_, decided = m.Bounds()
		return decided
	}
	if apply(keptBounds.Command()) {
		t.Error("bounds were set under the first behaviour")
	}
	apply(Command{Kind: RaiseBehaviour, Code: NewestVersion})
	for _, b := range []Bounds{{}, {-1, 100, 100}, {100, 1 << 40, 100}, {100, 100, 1}} {
		if apply(b.Command()) {
			t.Errorf("%+v were set", b)
		}
	}
}

// Nodes of the price trees that are already in use count against a limit that SetBounds lowers
// later.
func TestLowerBoundsCountTheNodesInUse(t *testing.T) {
	for orders := range uint64(2) {
		m, _ := openMarket(t, oracleLimits, 1, 1)
		m.Apply(&Command{Kind: RaiseBehaviour, Code: NewestVersion}, nil)
		for range orders {
			m.Apply(&Command{Kind: Enter, Session: 1, Epoch: 1, InSeq: 2, ClientID: name("alone"), Instrument: 1, Price: 1000, Qty: 1}, nil)
		}
		lower := Bounds{100, 100, 2 * levels.LadderHeight}.Command()
		m.Apply(&lower, nil)
		if _, decided := m.Bounds(); !decided || m.orders.HasRoom() != (orders == 0) {
			t.Errorf("%d orders; decided: %v; room: %v", orders, decided, m.orders.HasRoom())
		}
	}
}
