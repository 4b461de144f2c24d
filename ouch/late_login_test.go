package ouch

import "testing"

// The login of a replaced connection is committed after that of the present one, so the state
// machine drops the present connection's order in flight. A second order must not pass that order:
// the exchange would then ignore the lower UserRefNum when the client resends it.
func TestNoRequestPassesOneThatALateLoginVoids(t *testing.T) {
	v := newVenue(t, "alice")
	a := newClient(v, "alice", 1)
	submit := func() {
		a.l.a.Receive(v.now, a.Bytes())
		a.Sent(len(a.Bytes()))
		v.waiting = append(v.waiting, a.l.a.Commands()...)
	}
	a.connect()
	submit()
	lateLogin := v.waiting[0]
	v.waiting = nil
	v.now++
	a.connect()
	a.talk()

	a.send(order('B', 1, 100))
	submit()
	v.decide(lateLogin)
	a.send(order('B', 2, 100))
	submit()
	v.run()
	if _, why := a.l.a.Closed(); why != underAnotherLogin {
		t.Fatalf("the reason for closing the connection is %q", why)
	}

	v.now++
	a.connect()
	a.talk()
	expect(t, a.heard(), "1 Q 1", `2 A 1 B 1@100 ABC 0YPL ref=1 "x"`, `3 A 2 B 2@100 ABC 0YPL ref=2 "x"`)
}
