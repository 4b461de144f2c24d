package fix

import (
	"slices"
	"strings"
	"testing"

	"exchange/book"
)

// An earlier program has used the sequence numbers 1 to 4, so the venue never asks for them.
func TestAWaitingOrderLeavesAUsedSequenceNumber(t *testing.T) {
	for _, c := range []struct {
		name    string
		nextOut uint64 // for SetNumbers, or 0
		orders  string
		resting int
	}{
		{"a new initiator whose Logon is too low", 0, "x", 4},
		{"a new initiator whose orders fill the used numbers", 0, "wxyz", 7},
		{"outdated numbers, with an old and a new order", 2, "ax", 4},
	} {
		d := newDays(t)
		d.logon(owner, 1).bid("a").bid("b").bid("c").drop()
		i := NewInitiator(InitiatorConfig{Sender: "T", Target: "ISLD"})
		if c.nextOut != 0 {
			i.SetNumbers(5, c.nextOut)
		}
		var last uint64
		for id := range slices.Chunk([]byte(c.orders), 1) {
			last = i.NewOrderSingle(d.now, &Order{ClOrdID: id, Symbol: []byte("ABC"), Type: book.Limit, Price: 10_0000, Qty: 10})
		}
		i.Connect(d.now)
		if seq := i.sent.at(i.sent.count - 1).seq; seq != last {
			t.Errorf("%s: Send has returned %d for message %d", c.name, last, seq)
		}
		for range 6 {
			d.talk(i)
			i.Connect(d.now)
		}
		if got := d.market.Resting(); got != c.resting {
			t.Errorf("%s: %d orders rest, want %d", c.name, got, c.resting)
		}
		i.resend(d.now, 1, 0)
		if marked := strings.Contains(Readable(i.Bytes()), "|97=Y|"); marked != (c.nextOut != 0) {
			t.Errorf("%s: PossResend is %v", c.name, marked)
		}
	}
}
