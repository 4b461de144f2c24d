package gateway

import (
	"net"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/gateway/eventloop"
)

// leavingSocket is a socket whose client may have closed its side.
type leavingSocket struct {
	net.Conn
	left bool
}

func (s leavingSocket) HungUp() bool          { return s.left }
func (leavingSocket) InputAge() time.Duration { return 0 }
func (leavingSocket) Close() error            { return nil }

// A client leaves during its password check, and logs on at another replica. The leader cannot
// always tell which Logon is older, so the gateway must not submit the one that it has checked.
func TestALogonThatIsGivenUpDuringItsCheckIsDropped(t *testing.T) {
	v := openVenue(t, nil, func(*Config) {})
	for _, test := range []struct{ left, loggedOnElsewhere, dropped bool }{
		{true, true, true}, {true, false, false}, {false, true, false},
	} {
		c := &client{g: v.e.fix}
		group := eventloop.NewGroup(eventloop.Config{InboxCommands: 8})
		socket := leavingSocket{left: test.left}
		group.Connect(socket, nil, func(conn *eventloop.Conn) (eventloop.Adapter, eventloop.Owner) {
			c.Conn = conn
			return nil, nil
		})
		c.Virtual(socket)
		c.beginLogon(v.e.directory.logons.named(book.FIX, "CLIENT1>EXCHANGE"))
		passed := c.checked("CLIENT1", func() bool {
			if test.loggedOnElsewhere {
				v.do(func() { v.e.Applied(&book.Command{Kind: book.Logon, Session: 1}, nil) })
			}
			return true
		})
		if passed == test.dropped || c.Abandoned() != test.dropped {
			t.Errorf("%+v: the Logon has passed: %v; its connection has ended: %v", test, passed, c.Abandoned())
		}
	}
}

// A Logon waits in a stream while its client resets the sequence numbers and disconnects. The
// older Logon must change none of the new numbers.
func TestALogonThatHasWaitedChangesNoNumbers(t *testing.T) {
	for name, test := range map[string]struct {
		older book.Command
		sent  int64
	}{
		"it resets":              {book.Command{InSeq: 1, Flags: book.ResetNumbers}, 90},
		"it has the next number": {book.Command{InSeq: 2}, 90},
		"in the same second":     {book.Command{InSeq: 2}, 100},
	} {
		t.Run(name, func(t *testing.T) {
			v := openVenue(t, nil, func(*Config) {})
			logOn := func(c book.Command, sent int64) {
				c.Kind, c.Protocol, c.Session = book.Logon, book.FIX, 1
				c.LogonTimes(sent, sent)
				v.e.Admit(&c)
				v.apply(&c)
				v.e.Applied(&c, v.events)
			}
			v.do(func() {
				logOn(book.Command{InSeq: 1, Flags: book.ResetNumbers}, 100)
				v.apply(&book.Command{Kind: book.Disconnect, Session: 1, Epoch: v.market.Session(1).Epoch})
				before := v.market.Session(1)
				logOn(test.older, test.sent)
				if after := v.market.Session(1); after != before || after.NextIn != 2 {
					t.Errorf("the session was %+v, and is %+v", before, after)
				}
			})
		})
	}
}

// After an outage the leader leaves a cancel on disconnect to the gateway, if a Logon came before
// the cancel was due. The grace does not grow by that.
func TestALogonInTimeTakesOverTheCancelAfterAnOutage(t *testing.T) {
	const due = 100
	for came, want := range map[int64]bool{due - 1: true, due: false} {
		e := &Entry{absent: absences{1: {kind: book.CancelSession, epoch: 1, until: 2 * due}}}
		e.logons.of = map[*client]int64{{Conn: new(eventloop.Conn), session: 1}: came}
		taken := e.TakeOverCancel(&book.Command{Kind: book.CancelSession, Session: 1, Epoch: 1}, due)
		if until := e.absent[1].until; taken != want || taken && until != due {
			t.Errorf("a Logon at %d: the gateway has the cancel: %v; the grace ends at %d", came, taken, until)
		}
	}
}
