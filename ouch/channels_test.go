package ouch

import (
	"fmt"
	"testing"
)

// A channel is a value of UserRefIdx. Each channel has its own UserRefNums, so the same UserRefNum
// can be used in several channels. Every report has the channel of its order. An unanswered request
// is resent in its own channel.
func TestChannels(t *testing.T) {
	v := newVenue(t, "alice")
	a := newClient(v, "alice", 1)
	a.connect()
	a.talk()
	in := func(channel uint8, r Request) Request {
		r.Tags.Set(TagUserRefIdx, uint64(channel))
		return r
	}
	change := Request{Type: ReplaceOrder, OrigUserRefNum: 1, Quantity: 9, Price: 101_000, TimeInForce: '0', Display: 'Y', Sweep: 'N', ClOrdID: MakeClOrdID("y")}
	for _, r := range []Request{
		order('B', 10, 100_000), in(7, order('B', 20, 99_000)), in(255, order('T', 5, 99_000)), in(7, order('?', 5, 99_000)), in(7, change),
		in(255, order('T', 5, 200_000)), in(255, Request{Type: ModifyOrder, UserRefNum: 2, Side: 'E', Quantity: 4}), in(255, Request{Type: CancelOrder, UserRefNum: 2}),
		in(7, Request{Type: AccountQuery}), {Type: AccountQuery}, in(9, Request{Type: AccountQuery}),
	} {
		a.send(r)
	}
	a.talk()
	expect(t, a.heard(), `1 A 1 B 10@100000 ABC 0YPL ref=1 "x"`, `2 A 1 B 20@99000 ABC 0YPL ref=2 "x" 28:7`, `3 A 1 T 5@99000 ABC 0YPL ref=3 "x" 28:255`,
		"4 E 1 5@100000 A match=1", "5 E 1 5@100000 R match=1 28:255", `6 J 2 0x09 "x" 28:7`, `7 U 3 B 9@101000 ABC 0YPL ref=4 "y" was 1 28:7`,
		`8 A 2 T 5@200000 ABC 0YPL ref=5 "x" 28:255`, "9 M 2 E 4 28:255", "10 C 2 4 U 28:255", "11 Q 4 28:7", "12 Q 2", "13 Q 1 28:9")
	if o := a.OrderIn(7, 3); o == nil || o.UserRefIdx != 7 || o.Open() != 9 || a.Order(1) == nil || a.Order(3) != nil || a.OrderIn(255, 1) != nil || a.Unanswered() != 0 {
		t.Errorf("order 3 of channel 7 is %+v, %d unanswered", o, a.Unanswered())
	}
	if a.channelStates[0].next != 2 || a.channelStates[7].next != 4 || a.channelStates[255].next != 3 || a.channelStates[9].next != 1 {
		t.Errorf("next are %d, %d, %d, %d", a.channelStates[0].next, a.channelStates[7].next, a.channelStates[255].next, a.channelStates[9].next)
	}
	iceberg := order('S', 20, 210_000)
	iceberg.Tags.Set(TagMaxFloor, 5)
	for _, r := range []Request{
		in(9, iceberg), in(9, order('B', 5, 210_000)), in(7, Request{Type: DisableEntry, Firm: MakeFirm("")}), in(7, order('B', 1, 100)), in(9, order('B', 1, 100)),
		in(7, Request{Type: EnableEntry, Firm: MakeFirm("")}), in(9, Request{Type: MassCancel, Symbol: MakeSymbol("")}), {Type: MassCancel, Symbol: MakeSymbol("ABC")},
	} {
		a.send(r)
	}
	// The connection is lost with these requests. Each of them is resent in its own channel.
	a.connect()
	a.talk()
	expect(t, a.heard(), `14 A 1 S 20@210000 ABC 0YPL ref=6 "x" 5:5 28:9`, `15 A 2 B 5@210000 ABC 0YPL ref=7 "x" 28:9`, "16 E 1 5@210000 A match=2 28:9",
		"17 E 2 5@210000 R match=2 28:9", "18 R 1 1:8 22:5 28:9", "19 G 4 28:7", `20 J 5 0x0C "x" 28:7`, `21 A 3 B 1@100 ABC 0YPL ref=9 "x" 28:9`, "22 K 6 28:7",
		"23 X 4 28:9", "24 C 3 1 U 28:9", "25 C 1 15 U 28:9", "26 X 2 ABC", "27 C 1 5 U", "28 C 3 9 U 28:7")
	if a.Unanswered() != 0 {
		t.Errorf("%d unanswered", a.Unanswered())
	}
}

// A report in one channel (UserRefIdx) does not answer a request with the same UserRefNum in
// another channel. If that request was lost, the client still resends it.
func TestChannelsAreAnsweredApart(t *testing.T) {
	v := newVenue(t, "alice")
	a := newClient(v, "alice", 1)
	a.connect()
	a.talk()
	in := func(r Request) Request {
		r.Tags.Set(TagUserRefIdx, 7)
		return r
	}
	for _, c := range []struct {
		request Request
		first   string
		again   string
	}{
		{order('S', 9, 500), `1 A 1 S 9@500 ABC 0YPL ref=1 "x"`, `2 A 1 S 9@500 ABC 0YPL ref=2 "x" 28:7`},
		{Request{Type: ModifyOrder, UserRefNum: 1, Side: 'E', Quantity: 8}, "3 M 1 E 8", "4 M 1 E 8 28:7"},
		{Request{Type: CancelOrder, UserRefNum: 1, Quantity: 5}, "5 C 1 3 U", "6 C 1 3 U 28:7"},
		{Request{Type: ReplaceOrder, OrigUserRefNum: 1, Quantity: 4, Price: 600, TimeInForce: '0', Display: 'Y', Sweep: 'N', ClOrdID: MakeClOrdID("y")},
			`7 U 2 E 4@600 ABC 0YPL ref=3 "y" was 1`, `8 U 2 E 4@600 ABC 0YPL ref=4 "y" was 1 28:7`},
		{Request{Type: DisableEntry, Firm: MakeFirm("")}, "9 G 3", "10 G 3 28:7"},
		{Request{Type: AccountQuery}, "11 Q 4", "12 Q 4 28:7"},
		{Request{Type: CancelOrder, UserRefNum: 2}, "13 C 2 4 U", "14 C 2 4 U 28:7"},
	} {
		a.send(in(c.request))
		a.Sent(len(a.Bytes())) // discard the output, as if the connection had lost it
		a.send(c.request)
		a.talk()
		expect(t, a.heard(), c.first)
		if query := c.request.Type == AccountQuery; !query && a.Unanswered() != 1 {
			t.Errorf("%c: %d are unanswered", c.request.Type, a.Unanswered())
		}
		a.connect()
		a.talk()
		expect(t, a.heard(), c.again)
		if a.Unanswered() != 0 {
			t.Errorf("%c sent again: %d are unanswered", c.request.Type, a.Unanswered())
		}
	}
}

// A client logs in without a replay of old messages. It must then ask for the next UserRefNum of
// each channel (UserRefIdx) that it will use.
func TestChannelsAreAskedFor(t *testing.T) {
	v := newVenue(t, "alice")
	a := newClient(v, "alice", 1)
	a.connect()
	a.talk()
	r := order('B', 1, 100)
	a.send(r)
	r.Tags.Set(TagUserRefIdx, 5)
	for range 3 {
		a.send(r)
	}
	a.talk()
	b := &client{v: v}
	b.Initiator = NewInitiator(InitiatorConfig{Username: "alice", Password: "secret", UserRefIdxs: []uint8{5, 6}, OnReport: func(n uint64, r *Report) {
		b.said = append(b.said, fmt.Sprintf("%d %s", n, describe(r)))
	}})
	b.connect()
	if _, err := b.Send(v.now, &r); err != ErrNoNumber || b.Ready() {
		t.Errorf("before the login: %v", err)
	}
	b.talk()
	expect(t, b.heard(), "5 Q 2", "6 Q 4 28:5", "7 Q 1 28:6")
	if n := b.send(r); n != 4 {
		t.Errorf("number %d in channel 5", n)
	}
	r.Tags.Set(TagUserRefIdx, 7)
	if _, err := b.Send(v.now, &r); err != ErrNoNumber {
		t.Errorf("in a channel that was not asked for: %v", err)
	}
	b.talk()
	expect(t, b.heard(), `8 A 4 B 1@100 ABC 0YPL ref=5 "x" 28:5`)
}
