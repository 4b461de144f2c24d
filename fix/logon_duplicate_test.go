package fix

import (
	"strings"
	"testing"

	"exchange/book"
)

// arena is a fake venue at which several connections try to log on to the same session.
type arena struct {
	t     *testing.T
	now   int64
	venue *venue
	owner *corner
	all   []*corner
	// delay is how long an acceptor takes to process a message, in ns.
	delay int64
}

// corner is one of the connections that compete for the session in an arena. It is also the
// Directory of its own acceptor.
type corner struct {
	*floor
	arena    *arena
	acceptor *Acceptor
	sent     string
}

func (c *corner) Claim(uint16) bool {
	if c.arena.owner != nil && !c.arena.owner.acceptor.Over() {
		return false
	}
	c.arena.owner = c
	return true
}

func (c *corner) Rival(_ uint16, _, since int64) Rival {
	rival := c.arena.owner.acceptor.Challenge(c.arena.now, since)
	rival.AskedAt = c.arena.now
	return rival
}

func newArena(t *testing.T) *arena { return &arena{t: t, now: storyStart, venue: newVenue()} }

// connect opens a connection and sends its Logon.
func (a *arena) connect(seq string) *corner {
	c := &corner{floor: newFloor(), arena: a}
	c.acceptor = NewAcceptor(AcceptorConfig{}, c)
	a.all = append(a.all, c)
	a.receive(c, clientFrame("A", seq, "98=0\x01108=30"))
	return c
}

func (a *arena) receive(c *corner, frame []byte) {
	arrived := a.now
	a.now += a.delay
	c.acceptor.Receive(arrived, frame)
	a.settle()
}

// pass advances the clock by ns, and calls Tick on every acceptor after each 100 ms.
func (a *arena) pass(ns int64) {
	const step = nanosPerSecond / 10
	for end := a.now + ns; a.now < end; {
		a.now += step
		for _, c := range a.all {
			c.acceptor.Tick(a.now)
		}
		a.settle()
	}
}

func (a *arena) settle() {
	for again := true; again; {
		again = false
		for _, from := range a.all {
			commands := append([]book.Command(nil), from.acceptor.Commands()...)
			for i := range commands {
				again = true
				for _, ev := range a.venue.apply(&commands[i], a.now) {
					for _, c := range a.all {
						if c == a.owner || ev.OutSeq != 0 && c.acceptor.Contests() {
							c.acceptor.Deliver(a.now, &ev)
						}
					}
				}
			}
		}
	}
	for _, c := range a.all {
		c.sent += strings.ReplaceAll(string(c.acceptor.Bytes()), "\x01", "|")
		c.acceptor.Sent(len(c.acceptor.Bytes()))
	}
}

// took returns the messages that the client was sent since the last call.
func (c *corner) took() string {
	s := c.sent
	c.sent = ""
	return s
}

func (c *corner) expect(parts ...string) {
	c.arena.t.Helper()
	got := c.took()
	for _, p := range parts {
		if !strings.Contains(got, "|"+p+"|") {
			c.arena.t.Errorf("%s is missing in %q", p, got)
		}
	}
	if len(parts) == 0 && got != "" {
		c.arena.t.Errorf("nothing was to be sent: %q", got)
	}
}

// TestDeadConnectionIsReplaced checks that a client whose old connection has died silently can log
// on again within two seconds.
func TestDeadConnectionIsReplaced(t *testing.T) {
	a := newArena(t)
	old := a.connect("1")
	old.expect("35=A", "34=1")
	a.pass(5 * nanosPerSecond)
	fresh := a.connect("2")
	old.expect("35=1", "34=2")
	fresh.expect()
	a.pass(nanosPerSecond * 3 / 2)
	fresh.expect("35=A", "34=3")
	if closed, why := old.acceptor.Closed(); !closed || !fresh.acceptor.Active() {
		t.Errorf("old connection closed: %v (%s), new one logged on: %v", closed, why, fresh.acceptor.Active())
	}
}

// TestASlowCheckDoesNotShortenTheContest has a second Logon whose password check takes longer than
// a contest. That Logon must still wait for the first connection's answer.
func TestASlowCheckDoesNotShortenTheContest(t *testing.T) {
	a := newArena(t)
	old := a.connect("1")
	a.pass(5 * nanosPerSecond)
	a.delay = 2 * contestTimeout
	fresh := a.connect("2")
	a.delay = 0
	old.expect("35=1")
	a.pass(nanosPerSecond / 2)
	fresh.expect()
	a.receive(old, clientFrame("0", "2", "112=TEST"))
	a.pass(nanosPerSecond / 2)
	fresh.expect("35=5", "58="+sessionInUse)
	if !old.acceptor.Active() {
		t.Error("the first connection has ended")
	}
}

// TestImpatientClientIsLetIn has a client whose old connection has died silently. The client gives
// up each Logon before the old connection's TestRequest times out. One of its retries must still
// succeed.
func TestImpatientClientIsLetIn(t *testing.T) {
	a := newArena(t)
	a.connect("1").took()
	a.pass(5 * nanosPerSecond)
	for range 3 {
		fresh := a.connect("2")
		a.pass(nanosPerSecond / 2)
		if fresh.acceptor.Active() {
			return
		}
		fresh.acceptor.Hangup(a.now)
	}
	t.Error("three Logons within two seconds were not answered")
}

// TestOneOfSeveralIsLetIn has two new connections that log on while the old connection is dead.
// Exactly one must get the session. The other must get a Logout, although no TestRequest was
// answered.
func TestOneOfSeveralIsLetIn(t *testing.T) {
	a := newArena(t)
	a.connect("1")
	a.pass(5 * nanosPerSecond)
	first, second := a.connect("2"), a.connect("2")
	a.pass(nanosPerSecond * 5 / 2)
	if first.acceptor.Active() == second.acceptor.Active() {
		t.Fatalf("logged on: %v, %v; one of them is to be", first.acceptor.Active(), second.acceptor.Active())
	}
	if second.acceptor.Active() {
		first, second = second, first
	}
	first.expect("35=A")
	second.expect("35=5", "58="+sessionTaken)
}

// TestLivingConnectionStays checks that a connection which answers the TestRequest keeps its
// session. The second connection gets a Logout with the reason, and no sequence number is skipped.
func TestLivingConnectionStays(t *testing.T) {
	a := newArena(t)
	old := a.connect("1")
	old.took()
	fresh := a.connect("2")
	old.expect("35=1", "34=2")
	a.pass(nanosPerSecond / 10)
	a.receive(old, clientFrame("0", "2", "112=TEST"))
	a.pass(nanosPerSecond / 10)
	fresh.expect("35=5", "34=3", "58="+sessionInUse)
	old.expect("35=4", "34=3", "36=4", "123=Y")
	if closed, _ := fresh.acceptor.Closed(); !closed || !fresh.acceptor.Over() || !old.acceptor.Active() {
		t.Error("the second connection is to be closed, the first to go on")
	}
	a.receive(old, clientFrame("1", "3", "112=still"))
	old.expect("35=0", "34=4", "112=still")

	// The answer to an earlier TestRequest does not prove that the connection is still alive.
	a.pass(5 * nanosPerSecond)
	fresh = a.connect("4")
	a.pass(nanosPerSecond * 3 / 2)
	if !fresh.acceptor.Active() {
		t.Error("the first connection is dead now, and the second not let in")
	}
}

// TestClosedConnectionIsNotInTheWay checks that a client which disconnects and reconnects at once
// can log on as soon as the book has applied the Disconnect.
func TestClosedConnectionIsNotInTheWay(t *testing.T) {
	a := newArena(t)
	old := a.connect("1")
	old.acceptor.Hangup(a.now)
	fresh := a.connect("2") // the Disconnect command is committed with the next commands
	a.pass(nanosPerSecond / 10)
	fresh.expect("35=A", "34=2")
}
