package book

import (
	"fmt"
	"testing"

	"exchange/book/internal/state"
)

func fieldsOf(names ...string) (s string) {
	for _, n := range names {
		s += n + string(rune(FieldEnd))
	}
	return s
}

func TestDetailsAreKeptOnce(t *testing.T) {
	table := newDetailsTable(10_000)
	numbers := map[uint32]Details{}
	for i := range 3000 {
		d := Details{Expire: int64(i % 1000), MinQty: 5, SelfTrade: CancelBoth, Fields: fieldsOf(fmt.Sprintf("1=A%d", i%1000))}
		n := table.number(&d, nil)
		if was, ok := numbers[n]; ok && was != d {
			t.Fatalf("number %d is of %v and %v", n, was, d)
		}
		numbers[n] = d
	}
	if len(numbers) != 1000 {
		t.Fatalf("%d numbers for 1,000 details", len(numbers))
	}
	if table.number(&Details{}, nil) != 0 {
		t.Error("nothing to say has a number")
	}
	for n, want := range numbers {
		if got, ok := table.Get(n); !ok || got != want {
			t.Fatalf("%d: %v, want %v", n, got, want)
		}
	}
	if _, ok := table.Get(table.next); ok {
		t.Error("a number that was not given has details")
	}
}

// The table drops the optional order fields that were stored two days ago, if no report still needs
// them. An open order keeps its fields.
func TestDetailsOfOtherDays(t *testing.T) {
	table := newDetailsTable(10_000)
	say := func(day, i int) Details { return Details{Fields: fieldsOf(fmt.Sprintf("1=D%dN%d", day, i))} }
	var first, kept uint32
	for day := range 5 {
		for i := range 700 {
			d := say(day, i)
			n := table.number(&d, nil)
			if day == 0 && i == 0 {
				first, kept = n, n
			}
		}
		from := table.beginDay()
		table.takeOver(&kept, from)
		table.endDay(from, from)
		if d, ok := table.Get(kept); !ok || d != say(0, 0) {
			t.Fatalf("day %d: the order that stayed has %v", day, d)
		}
		if d, ok := table.Get(table.today - 1); !ok || day > 0 && d.Fields == "" {
			t.Fatalf("day %d: what was said last on the day that ended is %v", day, d)
		}
		again, copied := written(table.code), newDetailsTable(10_000)
		if err := read(copied.code, again); err != nil {
			t.Fatal(err)
		}
		if copied.hash(1) != table.hash(1) {
			t.Fatalf("day %d: the copy has another hash", day)
		}
		d := say(day, 699)
		if a, b := table.number(&d, nil), copied.number(&d, nil); a != b {
			t.Fatalf("day %d: the copy gives the number %d, not %d", day, b, a)
		}
	}
	if _, ok := table.Get(first); ok {
		t.Error("the first day is still there")
	}
	if n := len(table.view.Load().chunks); n > 8 {
		t.Errorf("%d chunks for two days of 700", n)
	}
}

func TestFieldsSaidAgain(t *testing.T) {
	for _, c := range [][3]string{
		{"", "", ""},
		{fieldsOf("1=A"), "", fieldsOf("1=A")},
		{"", fieldsOf("1=A"), fieldsOf("1=A")},
		{fieldsOf("1=A", "58=x", "109=C"), fieldsOf("58=y"), fieldsOf("1=A", "109=C", "58=y")},
		{fieldsOf("11=A"), fieldsOf("1=B"), fieldsOf("11=A", "1=B")},
	} {
		if got := withFields(c[0], c[1]); got != c[2] {
			t.Errorf("%q with %q: %q, want %q", c[0], c[1], got, c[2])
		}
	}
}

func TestDamagedDetails(t *testing.T) {
	table := newDetailsTable(100)
	table.number(&Details{MinQty: 1}, nil)
	b := written(table.code)
	for n := range b {
		if read(newDetailsTable(100).code, b[:n]) == nil {
			t.Errorf("%d of %d bytes are taken", n, len(b))
		}
	}
}

// A table that is restored from a snapshot must have the same hash as the original, even after days
// on which nothing was added to it. Replicas compare these hashes.
func TestDetailsOfNoRecentDay(t *testing.T) {
	table := newDetailsTable(100)
	table.number(&Details{MinQty: 1}, nil)
	for day := range 3 {
		table.endDay(table.beginDay(), table.next)
		copied := newDetailsTable(100)
		if err := read(copied.code, written(table.code)); err != nil || copied.hash(1) != table.hash(1) {
			t.Fatalf("after %d days without details the copy has another hash: %v", day, err)
		}
	}
}

// written returns the bytes that the given function writes for a snapshot section. The helper named
// read passes such bytes back to a function of the same kind.
func written(code func(*state.Codec)) []byte {
	var c state.Codec
	code(&c)
	return c.Bytes
}

func read(code func(*state.Codec), b []byte) error {
	c := state.Codec{Reading: true, Bytes: b}
	code(&c)
	return c.Err
}
