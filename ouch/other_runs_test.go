package ouch

import (
	"errors"
	"fmt"
	"testing"
)

func newRecoveringClient(v *venue, number uint64) *client {
	c := &client{v: v}
	c.Initiator = NewInitiator(InitiatorConfig{Username: "ONE", Password: "secret", Number: number, Recover: true,
		OnReport: func(_ uint64, r *Report) {
			if r.Type != QueryAnswer && r.Type != SystemEvent {
				c.said = append(c.said, fmt.Sprintf("%c %d", r.Type, r.UserRefNum))
			}
		}})
	c.connect()
	c.talk()
	return c
}

func TestARestartFromASequenceNumberLosesNoRequest(t *testing.T) {
	v := newVenue(t, "ONE")
	inChannel := order('B', 1, 10_0000)
	inChannel.Tags.Set(TagUserRefIdx, 7)
	first := newRecoveringClient(v, 1)
	first.send(order('B', 1, 10_0000))
	first.send(inChannel)
	first.talk()
	expect(t, first.heard(), "A 1", "A 1")

	second := newRecoveringClient(v, first.NextMessage())
	second.send(order('B', 1, 10_0000))
	second.send(inChannel)
	second.send(inChannel)
	second.talk()
	expect(t, second.heard(), "A 2", "J 1", "A 2")

	second.send(Request{Type: CancelOrder, UserRefNum: 1})
	second.connect() // The old connection loses the cancel.
	second.talk()
	expect(t, second.heard(), "C 1")
	_ = second.Tick(v.now)
	second.talk()
	if second.Unanswered() != 0 {
		t.Error("the cancel is still kept")
	}
}

func TestADisplacedClientLearnsWhichRequestsAreLost(t *testing.T) {
	v := newVenue(t, "ONE")
	old := newRecoveringClient(v, 0)
	old.send(order('B', 1, 10_0000))
	old.l.a.SayDisplaced()
	if err := old.Receive(v.now, old.l.turn()); !errors.Is(err, ErrDisplaced) {
		t.Errorf("the connection ends with %v", err)
	}
	other := newRecoveringClient(v, 0)
	other.send(order('B', 1000, 10_0000))
	other.send(order('B', 1, 10_0000))
	other.talk()
	old.connect()
	old.send(order('B', 1, 10_0000))
	old.send(Request{Type: CancelOrder, UserRefNum: 2})
	old.send(order('B', 1, 10_0000))
	old.talk()
	expect(t, old.heard(), "J 2", "A 1", "J 1", "A 2", "A 3")
}

func TestAClientFollowsANewMarketWithTheSameSessionID(t *testing.T) {
	c := newRecoveringClient(newVenue(t, "ONE"), 0)
	c.send(order('B', 1, 10_0000))
	c.talk()
	c.v = newVenue(t, "ONE")
	c.connect()
	c.l.a.Receive(c.v.now, c.Bytes())
	if c.Receive(c.v.now, c.l.turn()) == nil {
		t.Fatal("the old sequence number is accepted")
	}
	c.connect()
	c.send(order('B', 1, 10_0000))
	c.talk()
	c.send(order('B', 1, 10_0000))
	c.talk()
	expect(t, c.heard(), "A 1", "A 3")
}

func TestAChannelMayBeginWhileTheLoginAwaitsAnAnswer(t *testing.T) {
	c := &client{v: newVenue(t, "ONE")}
	c.Initiator = NewInitiator(InitiatorConfig{Username: "ONE", Password: "secret", Number: 1, Recover: true})
	sendIn := func(channel uint64) {
		r := order('B', 1, 10_0000)
		r.Tags.Set(TagUserRefIdx, channel)
		c.send(r)
	}
	sendIn(1)
	c.connect()
	c.l.a.Receive(c.v.now, c.Bytes())
	c.Sent(len(c.Bytes()))
	c.l.turn()
	c.v.run()
	if err := c.Receive(c.v.now, c.l.turn()); err != nil || !c.soup.LoggedIn() || c.Ready() {
		t.Fatalf("the login does not await the answer to its query: %v", err)
	}
	sendIn(2)
	c.talk()
	if _, open := c.AnyOrder(); open != 2 {
		t.Errorf("%d orders are open", open)
	}
}
