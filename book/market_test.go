package book

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
)

// recorded returns a newly opened market, and random commands that are meant to be applied to it in
// order.
func recorded(tb testing.TB, seed uint64, count, crowded int) (*Market, []Command) {
	m, n := openMarket(tb, oracleLimits, 3, 4)
	f := &flow{r: rand.New(rand.NewPCG(seed, 7)), n: n, now: 1000, mid: []int64{0, 1000, 5000, 1_000_000}, crowded: crowded}
	commands := make([]Command, count)
	for i := range commands {
		commands[i] = f.command()
		n.apply(&commands[i])
	}
	return m, commands
}

// Apply allocates nothing during a random flow of all kinds of commands, if the event slice is
// large enough.
func TestApplyAllocatesNothing(t *testing.T) {
	m, commands := recorded(t, 20, 6000, 200)
	out := make([]Event, 0, 4096)
	for i := range 1000 {
		out = m.Apply(&commands[i], out[:0])
	}
	at := 1000
	if n := testing.AllocsPerRun(4000, func() {
		out = m.Apply(&commands[at], out[:0])
		at++
	}); n != 0 {
		t.Fatalf("%v allocations a command", n)
	}
	buf := make([]byte, 0, 4096)
	var c Command
	var e Event
	if n := testing.AllocsPerRun(100, func() {
		buf = commands[0].AppendTo(buf[:0])
		DecodeCommand(buf, &c)
		for i := range out {
			buf = out[i].AppendTo(buf[:0])
			DecodeEvent(buf, &e)
		}
	}); n != 0 {
		t.Fatalf("%v allocations in the codec", n)
	}
}

// Two markets that apply the same commands have the same hashes and snapshots. A market that
// applies two of the commands in swapped order gets different hashes.
func TestSameCommandsSameHashes(t *testing.T) {
	a, commands := recorded(t, 21, 2000, 100)
	b, _ := openMarket(t, oracleLimits, 3, 4)
	swapped, _ := openMarket(t, oracleLimits, 3, 4)
	for i := range commands {
		a.Apply(&commands[i], nil)
		b.Apply(&commands[i], nil)
		j := i
		if i/2 == 500 {
			j ^= 1
		}
		swapped.Apply(&commands[j], nil)
		if a.StreamHash() != b.StreamHash() {
			t.Fatalf("the streams differ after command %d", i)
		}
	}
	if a.Hash() != b.Hash() || a.BookHash() != b.BookHash() {
		t.Fatal("the states differ")
	}
	if a.StreamHash() == swapped.StreamHash() || a.Hash() == swapped.Hash() {
		t.Fatal("two commands swapped do not show")
	}
	if string(a.AppendSnapshot(nil)) != string(b.AppendSnapshot(nil)) {
		t.Fatal("the snapshots differ")
	}
}

// BookHash does not depend on sessions, times, sequence numbers, ids or rejected orders. It does
// change if an order in the book differs.
func TestBookHashIsOfTheBookAlone(t *testing.T) {
	play := func(session uint16, start int64, prefix string, noise bool, last int64) *Market {
		m, _ := openMarket(t, oracleLimits, 2, 3)
		seq := uint64(2)
		apply := func(c Command) {
			start++
			c.Session, c.Epoch, c.InSeq, c.Time = session, 1, seq, start
			seq++
			m.Apply(&c, nil)
		}
		for i := range 20 {
			apply(Command{Kind: Enter, Instrument: 1, Side: Side(i & 1), Price: 100 + int64(i*7%5), Qty: 10, ClientID: name(fmt.Sprint(prefix, i))})
			if noise {
				apply(Command{Kind: SessionMessage, Code: '0'})
				apply(Command{Kind: Enter, Instrument: 1, Price: 0, Qty: 10, ClientID: name(fmt.Sprint("noise", i))})
				m.Apply(&Command{Kind: Tick}, nil)
			}
		}
		apply(Command{Kind: Enter, Instrument: 2, Price: 50, Qty: last, ClientID: name("last")})
		return m
	}
	plain, noisy, other := play(1, 0, "a", false, 10), play(3, 1e9, "another", true, 10), play(1, 0, "a", false, 11)
	if plain.Resting() == 0 || plain.Trades() == 0 {
		t.Fatal("the flow has no trades, or leaves nothing")
	}
	if plain.BookHash() != noisy.BookHash() {
		t.Error("the same orders by another way give another hash")
	}
	if plain.BookHash() == other.BookHash() {
		t.Error("another order gives the same hash")
	}
	if plain.Hash() == noisy.Hash() {
		t.Error("the hash of the whole state does not see sessions and times")
	}
}

// Restoring a snapshot fails if any byte is damaged. If the limits are too small for the snapshot,
// restoring returns an error and does not panic.
func TestSnapshotRefusesDamage(t *testing.T) {
	m, commands := recorded(t, 22, 300, 100)
	for i := range commands {
		m.Apply(&commands[i], nil)
	}
	snapshot := m.AppendSnapshot(nil)
	small := Limits{Orders: 500, ClientIDs: 1000, PriceNodes: 1000, Instruments: 3, Participants: 3, Sessions: 4}
	if _, err := RestoreMarket(small, snapshot); err != nil {
		t.Fatal(err)
	}
	for at := 0; at < len(snapshot); at += 37 {
		snapshot[at] ^= 0x10
		if _, err := RestoreMarket(small, snapshot); !errors.Is(err, ErrSnapshot) {
			t.Fatalf("byte %d of %d changed: %v", at, len(snapshot), err)
		}
		snapshot[at] ^= 0x10
		if _, err := RestoreMarket(small, snapshot[:at]); !errors.Is(err, ErrSnapshot) {
			t.Fatalf("cut at %d: %v", at, err)
		}
	}
	for what, l := range map[string]Limits{
		"orders":      {Orders: 3, ClientIDs: 1000, PriceNodes: 1000, Instruments: 3, Participants: 3, Sessions: 4},
		"ids":         {Orders: 500, ClientIDs: 10, PriceNodes: 1000, Instruments: 3, Participants: 3, Sessions: 4},
		"instruments": {Orders: 500, ClientIDs: 1000, PriceNodes: 1000, Instruments: 2, Participants: 3, Sessions: 4},
		"sessions":    {Orders: 500, ClientIDs: 1000, PriceNodes: 1000, Instruments: 3, Participants: 3, Sessions: 3},
	} {
		if _, err := RestoreMarket(l, snapshot); !errors.Is(err, ErrSnapshot) {
			t.Errorf("too few %s: %v", what, err)
		}
	}
	m, _ = openMarket(t, small, 3, 4)
	for i := range 10 {
		m.Apply(&Command{Kind: Enter, Session: 1, Epoch: 1, Instrument: 1, Price: 1 + int64(i)*1_900_000, Qty: 1, ClientID: name(fmt.Sprint("far", i))}, nil)
	}
	if m.Resting() != 10 {
		t.Fatalf("%d orders rest", m.Resting())
	}
	small.PriceNodes = 1
	if _, err := RestoreMarket(small, m.AppendSnapshot(nil)); !errors.Is(err, ErrSnapshot) {
		t.Errorf("too few price nodes: %v", err)
	}
}

// Restoring a snapshot fails if its book holds an order of a type that has no limit price.
func TestSnapshotRefusesWhatNeverRests(t *testing.T) {
	for _, typ := range []OrderType{MarketOrder, Stop, TrailingStop, Budget} {
		m, _ := openMarket(t, oracleLimits, 3, 4)
		m.Apply(&Command{Kind: Enter, Session: 1, Epoch: 1, InSeq: 2, Instrument: 1, Price: 1000, Qty: 10, ClientID: name("o")}, nil)
		restored(t, oracleLimits, m)
		m.orders.At(m.orders.First(&m.orders.Of(1)[Buy])).Type = uint8(typ)
		if _, err := RestoreMarket(oracleLimits, m.AppendSnapshot(nil)); !errors.Is(err, ErrSnapshot) {
			t.Errorf("a resting order that is %s: %v", traits[typ], err)
		}
	}
}

// The function budgets returns a seed input for FuzzApply. That input must fill two Budget orders
// and cancel two.
func TestBudgetsAreMet(t *testing.T) {
	m, _ := openMarket(t, oracleLimits, 3, 4)
	filled, refused := 0, 0
	for b := budgets(); len(b) > 0; {
		var c Command
		n, err := DecodeCommand(b, &c)
		if err != nil {
			t.Fatal(err)
		}
		b = b[n:]
		for _, e := range m.Apply(&c, nil) {
			switch {
			case e.Type != Budget:
			case !withinBudget(&e):
				t.Errorf("%s", brief(e))
			case e.Kind == Filled && e.Leaves == 0:
				filled++
			case e.Reason == BudgetNotMet:
				refused++
			}
		}
	}
	if filled != 2 || refused != 2 || m.Resting() != 0 {
		t.Errorf("%d filled, %d refused, %d orders rest", filled, refused, m.Resting())
	}
}

// A restored market produces the same events, hash and snapshot as the original market, even though
// its client order ids may be at other places in the table.
func TestRestoredGoesOnAlike(t *testing.T) {
	m, commands := recorded(t, 23, 4000, 200)
	var other *Market
	for i := range commands {
		want := m.Apply(&commands[i], nil)
		if other != nil {
			if got := other.Apply(&commands[i], nil); difference(got, want) != "the same" {
				t.Fatal(difference(got, want))
			}
		}
		if i%1000 == 500 {
			other = restored(t, oracleLimits, m)
		}
	}
	if other.Hash() != m.Hash() || string(other.AppendSnapshot(nil)) != string(m.AppendSnapshot(nil)) {
		t.Fatal("the states differ at the end")
	}
}

// budgets returns encoded commands with two Budget orders for each side, which would trade at two
// prices. The first order misses its budget by one tick, and the second meets it exactly.
func budgets() (b []byte) {
	seq := uint64(2)
	enter := func(c Command) {
		c.Kind, c.Session, c.Epoch, c.InSeq, c.Instrument, c.ClientID = Enter, 1, 1, seq, 1, name(fmt.Sprint("b", seq))
		seq++
		b = c.AppendTo(b)
	}
	for _, side := range []Side{Buy, Sell} {
		enter(Command{Side: 1 - side, Price: 1000, Qty: 10})
		enter(Command{Side: 1 - side, Price: 1010 - 20*int64(side), Qty: 10})
		sum := 15050 - 100*int64(side)
		enter(Command{Side: side, Type: Budget, TIF: FillOrKill, Qty: 15, Price: sum - 1 + 2*int64(side)})
		enter(Command{Side: side, Type: Budget, TIF: FillOrKill, Qty: 15, Price: sum})
		enter(Command{Side: side, Type: MarketOrder, Qty: 5})
	}
	return b
}

// withinBudget reports whether an event of a Budget order is valid. A cancelled order must have no
// fills, and the fills of a filled order must meet its budget.
func withinBudget(e *Event) bool {
	sum := e.Notional
	switch {
	case e.Kind == Cancelled:
		return e.Cum == 0
	case e.Kind != Filled || e.Leaves > 0:
		return true
	}
	return e.Side == Buy && sum <= e.Price || e.Side == Sell && sum >= e.Price
}
