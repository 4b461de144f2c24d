package book

import (
	"fmt"
	"slices"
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

// An id belongs to the family of the id before it only if it ends in two digits. Assembly and Go
// must agree on that for all endings from space to z.
func TestOnlyDigitsMakeAMemberOfAFamily(t *testing.T) {
	with, without := NewMarket(DefaultLimits()), NewMarket(DefaultLimits())
	without.WithoutAssembly()
	seq := uint64(1)
	apply := func(c Command) {
		a, b := with.Apply(&c, make([]Event, 0, 4)), without.Apply(&c, nil)
		if !slices.Equal(a, b) {
			t.Fatalf("id %q: %+v, in Go %+v", text(&c.ClientID), a, b)
		}
	}
	enter := func(id string) {
		seq++
		apply(Command{Kind: Enter, Session: 1, Epoch: 1, InSeq: seq, Instrument: 1, Price: 1, Qty: 1, ClientID: name(id)})
	}
	for _, c := range []Command{
		{Kind: SystemEvent, Code: 'O'}, {Kind: ListInstrument, ClientID: name("ABC"), Price: 1, Qty: 1},
		{Kind: AddParticipant, ClientID: name("FIRM")}, {Kind: AddSession, ClientID: name("A>B"), OrigID: name("FIRM"), Protocol: FIX},
		{Kind: SystemEvent, Code: 'S'}, {Kind: SystemEvent, Code: 'Q'}, {Kind: Logon, Session: 1, InSeq: seq, Seconds: 30},
	} {
		apply(c)
	}
	orders := 0
	for tens := byte(' '); tens <= 'z'; tens++ {
		for ones := byte(' '); ones <= 'z'; ones++ {
			family := fmt.Sprintf("%03d%03d", tens, ones)
			enter(family + "00")
			enter(family + "60")
			enter(family + string([]byte{tens, ones}))
			orders += 3
		}
	}
	const repeated = 2 // 00 and 60
	if with.Resting() != orders-repeated || with.Hash() != without.Hash() {
		t.Errorf("%d orders rest, want %d; hash %x, in Go %x", with.Resting(), orders-repeated, with.Hash(), without.Hash())
	}
}
