package eventloop

import (
	"net"
	"testing"
)

// The inbox refuses a held session's commands, and its Disconnect too. So the connection must
// report by itself that its client has left, and a failed write must not end its reading.
func TestAHeldConnectionReadsOnAndReportsItsClientsEnd(t *testing.T) {
	for _, held := range []bool{false, true} {
		now := func() int64 { return 1 }
		g := NewGroup(Config{InboxCommands: 256, Wake: func() {}, Monotonic: now})
		socket, _ := net.Pipe()
		var conn *Conn
		g.Connect(socket, nil, func(made *Conn) (Adapter, Owner) {
			conn = made
			return new(unanswered), nobody{}
		})
		v := conn.Virtual()
		conn.Claim(1)
		g.Inbox.Hold(1, held)
		v.Receive([]byte("Logon"))
		if conn.socket.readsOn != held {
			t.Errorf("the session is held: %v; its socket reads on: %v", held, !held)
		}
		leftAtTick := func() bool {
			conn.signals.Or(tick)
			conn.step(1)
			return g.Inbox.Left(1)
		}
		if leftAtTick() {
			t.Errorf("the session is held: %v; its connected client counts as gone", held)
		}
		v.Hangup()
		if leftAtTick() != held {
			t.Errorf("the session is held: %v; its lost client counts as gone: %v", held, !held)
		}
		g.Inbox.Hold(1, false)
		if g.Inbox.Left(1) {
			t.Error("the client still counts as gone after the hold has ended")
		}
	}
}
