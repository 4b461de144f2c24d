package book

import (
	"fmt"
	"strings"
	"testing"
)

// oneSession is a market with a single session, which enters resting orders.
type oneSession struct {
	t   *testing.T
	m   *Market
	seq uint64
}

func openOneSession(t *testing.T) *oneSession {
	b := &oneSession{t: t, m: InitialMarket(DefaultLimits()), seq: 1}
	for _, c := range openingCommands(1, 1) {
		b.m.Apply(&c, nil)
	}
	return b
}

// enter enters an order with the given client order id. It returns the reject reason, or NoReason.
func (b *oneSession) enter(id string) Reason {
	b.seq++
	c := Command{Kind: Enter, Session: 1, Epoch: 1, InSeq: b.seq, Instrument: 1, Price: 1, Qty: 1, ClientID: name(id)}
	return b.m.Apply(&c, nil)[0].Reason
}

func (b *oneSession) rest(orders int) {
	b.t.Helper()
	if b.m.Resting() != orders {
		b.t.Errorf("%d orders rest, want %d", b.m.Resting(), orders)
	}
}

// The table of client order ids stores ids that differ only in their last two digits together, as a
// family. Two different ids must still never count as duplicates, whatever their last two bytes
// are.
func TestOnlyDigitsMakeAMemberOfAFamily(t *testing.T) {
	b, orders := openOneSession(t), 0
	for tens := byte(' '); tens <= 'z'; tens++ {
		for ones := byte(' '); ones <= 'z'; ones++ {
			family := fmt.Sprintf("%03d%03d", tens, ones)
			b.enter(family + "00")
			b.enter(family + "60")
			b.enter(family + string([]byte{tens, ones}))
			orders += 3
		}
	}
	const repeated = 2 // when the two bytes are "00" or "60", the third id is a duplicate
	b.rest(orders - repeated)
}

// The market must detect a duplicate of each id, wherever in the id its digits are.
func TestNeighbouringFamilies(t *testing.T) {
	b := openOneSession(t)
	for _, first := range []byte{0, NumberedID} { // a FIX id must not begin with these bytes
		b.enter(string([]byte{'a' + first, '0', '5'}))
		if b.enter(string([]byte{first, '0', '5'})) != UnsupportedOrder {
			t.Errorf("an id that begins with byte %d is taken", first)
		}
	}
	const lengths, each = 15, 700
	for _, want := range []Reason{NoReason, DuplicateClientID} {
		for length := range lengths {
			for n := range each {
				id := fmt.Sprintf("%s%03d", strings.Repeat("x", length), 3*n)
				if got := b.enter(id); got != want {
					t.Fatalf("%s: reason %d, want %d", id, got, want)
				}
			}
		}
	}
	b.rest(lengths*each + 2)
}

// A restore adds the orders to their hash chains in batches. It must detect a duplicate id within
// one batch, and also across batches.
func TestSnapshotRefusesTwoOrdersOfOneID(t *testing.T) {
	const batch = 64
	for _, twin := range []int{2, batch, batch + 1, 2*batch + 1} {
		b := openOneSession(t)
		for n := range 2*batch + 1 {
			b.enter(fmt.Sprint(n + 1))
		}
		m, first, id := b.m, name("1"), name(fmt.Sprint(twin))
		m.orders.At(m.orders.Find(1, id.raw())).Name = first
		_, err := RestoreMarket(m.limits, m.AppendSnapshot(nil))
		if want := fmt.Sprintf("order %d has another's id", twin); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want: %s", err, want)
		}
	}
}
