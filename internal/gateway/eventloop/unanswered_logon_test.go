package eventloop

import (
	"net"
	"testing"
	"time"

	"exchange/book"
)

// openPipe is a VirtualSocket whose client stays.
type openPipe struct{ net.Conn }

func (openPipe) HungUp() bool            { return false }
func (openPipe) InputAge() time.Duration { return 0 }

// unanswered is an Adapter that submits a Logon for any input. The test decides when the state
// machine has answered.
type unanswered struct {
	echo
	commands     []book.Command
	active, over bool
}

func (u *unanswered) Receive(b []byte) int {
	u.active = false
	u.commands = append(u.commands, book.Command{Kind: book.Logon, Session: 1})
	return len(b)
}

func (u *unanswered) Commands() []book.Command {
	commands := u.commands
	u.commands = nil
	return commands
}

func (u *unanswered) Active() bool { return u.active && !u.closed }
func (u *unanswered) Over() bool   { return u.over }

// A Logon can wait in a stream while leaders fail. If its client leaves, the connection must keep
// the session, or the next connection would take the acceptance or refusal for its own. A second
// Logon in one connection resets the sequence numbers.
func TestAnUnansweredLogonKeepsItsSession(t *testing.T) {
	for name, c := range map[string]struct {
		logons, accepted int
		waited           time.Duration
		answered, kept   bool
	}{
		"a Logon":               {logons: 1, waited: 59 * time.Second, kept: true},
		"a reset":               {logons: 2, accepted: 1, waited: 59 * time.Second, kept: true},
		"only until the answer": {logons: 1, waited: time.Second, answered: true},
		"only for a minute":     {logons: 1, waited: 61 * time.Second},
		"not an accepted Logon": {logons: 1, accepted: 1, waited: 6 * time.Second},
		"not an accepted reset": {logons: 2, accepted: 2, waited: 6 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			now := int64(1)
			g := NewGroup(Config{InboxCommands: 256, Wake: func() {}, Monotonic: func() int64 { return now }})
			pipe, _ := net.Pipe()
			socket := openPipe{pipe}
			adapter := new(unanswered)
			var conn *Conn
			g.Connect(socket, nil, func(made *Conn) (Adapter, Owner) {
				conn = made
				return adapter, nobody{}
			})
			v := conn.Virtual(socket)
			conn.Claim(1)
			for n := range c.logons {
				v.Receive([]byte("Logon"))
				if !g.Inbox.Take(new(book.Command), 0) {
					t.Fatal("the Logon was not submitted")
				}
				adapter.active = n < c.accepted
				v.Look()
			}
			v.Hangup()
			v.Look()
			now += int64(c.waited)
			adapter.over = c.answered
			v.Look()
			if kept := g.Holder(1) == conn; kept != c.kept {
				t.Errorf("the connection has its session after %v: %v, want %v", c.waited, kept, c.kept)
			}
		})
	}
}
