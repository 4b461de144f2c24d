package ouch

import "testing"

// While an instrument has postponed matching work, a Cancel can overtake the Replace that was sent
// before it. The order then ends under its old UserRefNum, and the client must stop waiting for
// both requests.
func TestACancelOfAReplacementThatNeverCameIsSettled(t *testing.T) {
	p := newPending(8)
	p.applyReport(&Report{Type: Accepted, UserRefNum: 5, State: StateLive, Quantity: 10})
	p.add(&Request{Type: ReplaceOrder, UserRefNum: 6, OrigUserRefNum: 5, Quantity: 20})
	p.add(&Request{Type: CancelOrder, UserRefNum: 6})
	p.applyReport(&Report{Type: Canceled, UserRefNum: 5, Quantity: 10})
	if len(p.requests)+len(p.orders) != 0 {
		t.Errorf("%d requests and %d orders are left", len(p.requests), len(p.orders))
	}
}
