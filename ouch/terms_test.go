package ouch

import (
	"fmt"
	"testing"

	"exchange/book"
)

// A MinQty or MaxFloor that is not a multiple of the lot size is rejected, not rounded.
func TestPartsOfLots(t *testing.T) {
	v := newVenue(t, "alice")
	a := newClient(v, "alice", 1)
	a.connect()
	a.talk()
	for i, c := range []struct {
		tag    Tag
		shares uint64
		code   RejectReason // 0 if the order is accepted
	}{{TagMinQty, 15, RejectMinQuantity}, {TagMinQty, 5, RejectMinQuantity}, {TagMaxFloor, 15, RejectMaxFloor}, {TagMaxFloor, 5, RejectMaxFloor}, {TagMaxFloor, 20, 0}} {
		r := order('B', 100, 5)
		r.Symbol = MakeSymbol("LOTS")
		r.Tags.Set(c.tag, c.shares)
		n := a.send(r)
		a.talk()
		want := fmt.Sprintf("%d J %d 0x%02X %q", i+1, n, uint16(c.code), "x")
		if c.code == 0 {
			want = fmt.Sprintf(`%d A %d B 100@5 LOTS 0YPL ref=1 "x" %d:%d`, i+1, n, c.tag, c.shares)
		}
		if got := a.heard(); got != want {
			t.Errorf("%s, not %s", got, want)
		}
	}
}

// floorTable is a directory with the details of one order: it displays 3 lots at a time, and
// expires at the time 100 s.
type floorTable struct{ lineDirectory }

func (floorTable) Details(number uint32) (book.Details, bool) {
	return book.Details{Display: 3, Expire: 100 * second}, number == 0x01020304
}

func TestReplacedSaysItsTerms(t *testing.T) {
	e := book.Event{Kind: book.Replaced, TIF: book.GoodTillDate, Instrument: 2, Qty: 9, Leaves: 9, Price: 5, Time: 89*second + 3, ClientID: book.NumberID(7),
		RefTag: 0x0304, RefMsgType: [2]byte{2, 1}}
	var r Report
	r.FromEvent(&e, floorTable{})
	if floor, ends := r.Tags.Number(TagMaxFloor), r.Tags.Number(TagExpireTime); floor != 30 || ends != 11 {
		t.Errorf("shown %d, ends in %d s", floor, ends)
	}
}
