package ouch

import (
	"testing"

	"exchange/ouch/soupbin"
)

// An older server sends four reports in a shorter form than the specification's. The client can
// still parse them.
func TestShortReportsOfAnOlderServer(t *testing.T) {
	aiq := Report{Type: AIQCanceled, UserRefNum: 2, Quantity: 20, Reason: 'Q', Prevented: 10, Price: 100_000, Liquidity: 'R'}
	inChannel := aiq
	inChannel.Tags = ofChannel(7)
	for text, want := range map[string]Report{
		"'D " + stamp + "00000002 00000014 'Q 0000000A 00000000000186A0 'R":               aiq,
		"'D " + stamp + "00000002 00000014 'Q 0000000A 00000000000186A0 'R 0003 02 1C 07": inChannel,
		"'X " + stamp + "00000004 'LIME 'ABC_____":                                        {Type: MassCancelAnswer, UserRefNum: 4, Firm: MakeFirm("LIME"), Symbol: MakeSymbol("ABC")},
		"'G " + stamp + "00000005 'LIME":                                                  {Type: DisableAnswer, UserRefNum: 5, Firm: MakeFirm("LIME")},
		"'K " + stamp + "00000006 'LIME":                                                  {Type: EnableAnswer, UserRefNum: 6, Firm: MakeFirm("LIME")},
	} {
		var got Report
		want.Time = 0x1F1A5C2E9C01
		if err := got.Parse(goldenBytes(t, text)); err != nil || got != want {
			t.Errorf("%s was read as %+v: %v", text, got, err)
		}
	}
}

// An older client omits the appendage length in three requests. The exchange can still parse them.
func TestShortRequestsOfAnOlderClient(t *testing.T) {
	for _, text := range []string{"'C 00000004 'LIME 'ABC_____", "'D 00000004 'LIME", "'E 00000004 'LIME"} {
		var got Request
		if err := got.Parse(goldenBytes(t, text)); err != nil || got.UserRefNum != 4 || got.Firm != MakeFirm("LIME") {
			t.Errorf("%s was read as %+v: %v", text, got, err)
		}
	}
}

// The client computes the correct open quantity whether Replaced and Modified reports have the open
// quantity or, as from an older server, the total quantity.
func TestOpenQuantityWithEitherServer(t *testing.T) {
	for _, executed := range []uint32{0, 100} { // executed shares that the server includes in Quantity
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
				t.Errorf("with %d counted in: %+v, %d unanswered; %d are open", executed, o, i.Unanswered(), want)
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
		report(Report{Type: Replaced, OrigUserRefNum: 1, UserRefNum: 2, Quantity: 400 + executed})
		opens(400, 2)
		report(Report{Type: Modified, UserRefNum: 2, Quantity: 350 + executed})
		opens(350, 1)
		report(Report{Type: Modified, UserRefNum: 2, Quantity: 250 + executed})
		opens(250, 0)
	}
}
