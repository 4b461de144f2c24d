package ouch

import (
	"bytes"
	"testing"

	"exchange/ouch/soupbin"
)

// A client loses its connection before it has read any message, so it logs in for message 1 again.
// It must read the existing answers before it resends. Otherwise the exchange would execute a
// resent order a second time if a new day has begun.
func TestAClientThatHasReadNothingReadsBeforeItResends(t *testing.T) {
	i := NewInitiator(InitiatorConfig{Number: 1})
	receive := func(b []byte) {
		if err := i.Receive(0, b); err != nil {
			t.Fatal(err)
		}
	}
	logIn := func() {
		i.Connected(0)
		i.Sent(len(i.Bytes()))
		receive(goldenBytes(t, "001F 'A '______DAY1 '___________________1"))
	}
	logIn()
	for _, id := range []string{"ARRIVED", "LOST"} {
		if _, err := i.Send(0, &Request{Type: EnterOrder, Side: SideBuy, Quantity: 1, ClOrdID: MakeClOrdID(id)}); err != nil {
			t.Fatal(err)
		}
	}
	logIn()
	for _, r := range []Report{{Type: Accepted, UserRefNum: 1, Side: SideBuy, State: StateLive}, {Type: QueryAnswer, UserRefNum: 1}} {
		if i.Ready() || bytes.Contains(i.Bytes(), []byte("LOST")) {
			t.Fatalf("it resends before the answer to its query: %q", i.Bytes())
		}
		receive(soupbin.AppendPacket(nil, soupbin.Sequenced, r.AppendTo(nil)))
	}
	if sent := i.Bytes(); !i.Ready() || bytes.Contains(sent, []byte("ARRIVED")) || bytes.Count(sent, []byte("LOST")) != 1 {
		t.Errorf("it has sent %q", sent)
	}
}
