package book

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestTheFamilyBehind(t *testing.T) {
	for _, c := range []struct {
		id   string
		tens int
		want string // empty: it cannot be told
	}{
		{"r12300", 4, "r12400"}, {"r12905", 4, "r13005"}, {"ORD-0999901", 9, "ORD-1000001"}, {"99907", 3, ""}, {"r99907", 4, ""}, {"r00", 1, ""}, {"07", 0, ""},
		{"1-07", 2, ""}, {"a8x07", 3, ""},
	} {
		id := name(c.id)
		next, ok := following(&id, c.tens)
		if got := text(&next); ok != (c.want != "") || ok && got != c.want {
			t.Errorf("behind the family of %s comes %s, %v; it should be %q", c.id, got, ok, c.want)
		}
		var r family
		if r.learn(&id, makeKey(1, &id), 0); r != unknown && int(r.digits) != c.tens {
			t.Errorf("the last two digits of %s begin at %d, not %d", c.id, c.tens, int(r.digits))
		}
	}
}

// bothWays is a market with assembly and one without, which get the same orders.
type bothWays struct {
	t             *testing.T
	with, without *Market
	seq           uint64
}

func openBothWays(t *testing.T) *bothWays {
	b := &bothWays{t: t, with: NewMarket(DefaultLimits()), without: NewMarket(DefaultLimits()), seq: 1}
	b.without.WithoutAssembly()
	for _, c := range openingCommands(1, 1) {
		b.apply(c)
	}
	return b
}

func (b *bothWays) apply(c Command) Event {
	with, without := b.with.Apply(&c, make([]Event, 0, 4)), b.without.Apply(&c, nil)
	if !slices.Equal(with, without) {
		b.t.Fatalf("id %q: %+v, in Go %+v", text(&c.ClientID), with, without)
	}
	return append(with, Event{})[0]
}

// enter enters an order that rests, and gives why it was refused.
func (b *bothWays) enter(id string) Reason {
	b.seq++
	return b.apply(Command{Kind: Enter, Session: 1, Epoch: 1, InSeq: b.seq, Instrument: 1, Price: 1, Qty: 1, ClientID: name(id)}).Reason
}

func (b *bothWays) rest(orders int) {
	b.t.Helper()
	if b.with.Resting() != orders || b.with.Hash() != b.without.Hash() {
		b.t.Errorf("%d orders rest, want %d; hash %x, in Go %x", b.with.Resting(), orders, b.with.Hash(), b.without.Hash())
	}
}

// An id belongs to the family of the id before it only if it ends in two digits. Assembly and Go
// must agree on that for all endings from space to z.
func TestOnlyDigitsMakeAMemberOfAFamily(t *testing.T) {
	b, orders := openBothWays(t), 0
	for tens := byte(' '); tens <= 'z'; tens++ {
		for ones := byte(' '); ones <= 'z'; ones++ {
			family := fmt.Sprintf("%03d%03d", tens, ones)
			b.enter(family + "00")
			b.enter(family + "60")
			b.enter(family + string([]byte{tens, ones}))
			orders += 3
		}
	}
	const repeated = 2 // 00 and 60
	b.rest(orders - repeated)
}

// Assembly begins the next family by itself. Wherever in an id the number stands, and while the
// chains are split, each id must be found again.
func TestNeighbouringFamilies(t *testing.T) {
	b := openBothWays(t)
	b.with.ids.chains.clear(fewestChains)
	b.without.ids.chains.clear(fewestChains)
	for _, first := range []byte{0, NumberedID} { // such ids are of no family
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
				if with, without := b.with.ids.chains.count, b.without.ids.chains.count; with != without {
					t.Fatalf("%s: %d chains, in Go %d", id, with, without)
				}
			}
		}
	}
	b.rest(lengths*each + 2)
}

// Orders join their chains in batches when a snapshot is read.
func TestSnapshotRefusesTwoOrdersOfOneID(t *testing.T) {
	for _, twin := range []int{2, chainedAtOnce, chainedAtOnce + 1, 2*chainedAtOnce + 1} {
		b := openBothWays(t)
		for n := range 2*chainedAtOnce + 1 {
			b.enter(fmt.Sprint(n + 1))
		}
		m, first, id := b.with, name("1"), name(fmt.Sprint(twin))
		m.pool.orders[m.pool.find(1, &id)].name.set(&first)
		_, err := RestoreMarket(m.limits, m.AppendSnapshot(nil))
		if want := fmt.Sprintf("order %d has another's id", twin); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want: %s", err, want)
		}
	}
}
