package ouch

import (
	"testing"

	"exchange/ouch/soupbin"
)

// An older client omits the appendage length in three requests. The exchange can still parse them.
func TestShortRequestsOfAnOlderClient(t *testing.T) {
	for _, text := range []string{"'C 00000004 'LIME 'ABC_____", "'D 00000004 'LIME", "'E 00000004 'LIME"} {
		var got Request
		if err := got.Parse(goldenBytes(t, text)); err != nil || got.UserRefNum != 4 || got.Firm != MakeFirm("LIME") {
			t.Errorf("%s was read as %+v: %v", text, got, err)
		}
	}
}

// Replaced and Modified reports have the open quantity, and the requests the total quantity.
func TestOpenQuantityOfAPartlyFilledOrder(t *testing.T) {
	i := NewInitiator(InitiatorConfig{Number: 1})
	i.Connected(0)
	receive := func(b []byte) {
		if err := i.Receive(0, b); err != nil {
			t.Fatal(err)
		}
	}
	report := func(r Report) {
		r.Side, r.State = 'S', StateLive
		receive(soupbin.AppendPacket(nil, soupbin.Sequenced, r.AppendTo(nil)))
	}
	opens := func(want uint32, unanswered int) {
		t.Helper()
		if o := i.Order(2); o == nil || o.Open() != want || o.Executed != 100 || i.Unanswered() != unanswered {
			t.Errorf("%+v, %d unanswered; %d are open", o, i.Unanswered(), want)
		}
	}
	receive(goldenBytes(t, "001F 'A '______DAY1 '___________________1"))
	for _, q := range []Request{
		order('S', 500, 100), {Type: ReplaceOrder, OrigUserRefNum: 1, Quantity: 500},
		{Type: ModifyOrder, UserRefNum: 2, Side: 'S', Quantity: 450},
		{Type: ModifyOrder, UserRefNum: 2, Side: 'S', Quantity: 350},
	} {
		if _, err := i.Send(0, &q); err != nil {
			t.Fatal(err)
		}
	}
	report(Report{Type: Accepted, UserRefNum: 1, Quantity: 500})
	report(Report{Type: Executed, UserRefNum: 1, Quantity: 100})
	report(Report{Type: Replaced, OrigUserRefNum: 1, UserRefNum: 2, Quantity: 400})
	opens(400, 2)
	report(Report{Type: Modified, UserRefNum: 2, Quantity: 350})
	opens(350, 1)
	report(Report{Type: Modified, UserRefNum: 2, Quantity: 250})
	opens(250, 0)
}
