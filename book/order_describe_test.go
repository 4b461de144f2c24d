package book

import (
	"strings"
	"testing"
)

// describedFlow returns the commands that enter an order with the given optional fields, and then
// cancel it.
func describedFlow(m *Market, session uint16, next uint64, id byte, fields string) []Command {
	s := m.Session(session)
	c := Command{Protocol: FIX, Session: session, Epoch: s.Epoch}
	var all []Command
	for rest := fields; rest != ""; {
		c.Kind, c.ClientID, c.OrigID = Describe, ClientID{}, ClientID{}
		n := min(len(rest), MaxText)
		copy(c.OrigID[:], rest[:n][copy(c.ClientID[:], rest[:n]):])
		all = append(all, c)
		rest, c.Flags = rest[n:], OneSide
	}
	c.Kind, c.Flags, c.Conditions, c.ClientID, c.OrigID = Enter, 0, Described, ClientID{id}, ClientID{}
	c.InSeq, c.Instrument, c.Price, c.Qty = next, 1, 5, 3
	all = append(all, c)
	c.Kind, c.Conditions, c.ClientID, c.OrigID = Cancel, 0, ClientID{id, 'c'}, ClientID{id}
	c.InSeq++
	return append(all, c)
}

// A Describe command supplies optional fields, such as Account, for one order only. Neither the
// session's next order nor an order of another session gets them.
func TestDescribedOrders(t *testing.T) {
	m, _ := openMarket(t, oracleLimits, 1, 2)
	for i, fields := range []string{fieldsOf("1=A"), "", fieldsOf("58=" + strings.Repeat("x", 300)), fieldsOf("1=A", "58=y")} {
		var got []string
		for _, c := range describedFlow(m, uint16(i%2+1), m.Session(uint16(i%2+1)).NextIn, byte('a'+i), fields) {
			if fields == "" {
				c.Conditions = 0
			}
			for _, e := range m.Apply(&c, nil) {
				d, _ := m.Details().Get(e.Details())
				got = append(got, e.Kind.String()+" "+d.Fields)
			}
		}
		if want := []string{"accepted " + fields, "cancelled " + fields}; len(got) != 2 || got[0] != want[0] || got[1] != want[1] {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

// A client sends the same account with each order. Repeated fields must not allocate memory.
func TestDescribedAllocatesNothing(t *testing.T) {
	m, _ := openMarket(t, oracleLimits, 1, 2)
	out := make([]Event, 0, 16)
	var flow []Command
	next := m.Session(1).NextIn
	for id := byte(2); id < 200; id++ {
		flow = append(flow, describedFlow(m, 1, next, id, fieldsOf("1=A"))...)
		next += 2
	}
	at := 0
	apply := func() {
		out = m.Apply(&flow[at], out[:0])
		if len(out) > 0 && out[0].Details() == 0 {
			t.Fatalf("%v without details", out[0].Kind)
		}
		at++
	}
	for range 30 {
		apply()
	}
	if n := testing.AllocsPerRun(len(flow)-31, apply); n != 0 {
		t.Errorf("%v allocations a command", n)
	}
}
