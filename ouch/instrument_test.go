package ouch

import (
	"testing"

	"exchange/book"
)

// withDecimals is a directory in which the instrument LOTS has its own decimals.
type withDecimals struct{ lineDirectory }

func (withDecimals) HasDecimals(number uint16) bool { return number != 1 }

func TestOnlySharesAreBoundToSixDigits(t *testing.T) {
	for _, c := range []struct {
		dir             Directory
		kind            RequestType
		symbol          string
		quantity, floor uint32
		want            RejectReason
	}{
		{withDecimals{}, EnterOrder, "ABC", MaxQuantity, 0, 0},
		{withDecimals{}, EnterOrder, "ABC", MaxQuantity + 1, 0, RejectQuantity},
		{withDecimals{}, EnterOrder, "LOTS", 4_000_000_000, 16_000_000, 0},
		{withDecimals{}, EnterOrder, "LOTS", 4_000_000_000, 17_000_000, RejectMaxFloor},
		{withDecimals{}, ReplaceOrder, "", 4_000_000_000, 0, 0},
		{lineDirectory{}, ReplaceOrder, "", MaxQuantity + 1, 0, RejectQuantity},
	} {
		r := Request{Type: c.kind, UserRefNum: 1, Symbol: MakeSymbol(c.symbol), Side: SideBuy, Quantity: c.quantity, Price: 100,
			TimeInForce: TIFDay, Display: DisplayVisible, Capacity: CapacityAgency, Sweep: 'N', Cross: CrossNone}
		if c.floor != 0 {
			r.Tags.Set(TagMaxFloor, uint64(c.floor))
		}
		got := (&Acceptor{dir: c.dir}).commandOf(1, &r)
		if RejectReason(got.RefTag) != c.want || (got.Reason == book.NoReason) != (c.want == 0) {
			t.Errorf("%+v: %v, code %d", c, got.Reason, got.RefTag)
		}
	}
}
