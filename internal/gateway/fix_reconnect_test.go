package gateway

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/gateway/eventloop"
	"exchange/internal/logon"
)

// orders asks the state machine how many orders a session has.
func (v *venue) orders(session uint16) (n int) {
	v.do(func() { n = v.market.Session(session).OpenOrders })
	return n
}

// await waits until it holds.
func await(t testing.TB, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !holds(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("never: %s", what)
		}
	}
}

// awaitLogon waits until a Logon or login of the session has come and is being checked.
func (v *venue) awaitLogon(session uint16) {
	v.t.Helper()
	await(v.t, "its password is being checked", func() bool {
		v.e.logons.mu.Lock()
		defer v.e.logons.mu.Unlock()
		for c := range v.e.logons.of {
			if c.session == session && !c.Abandoned() {
				return true
			}
		}
		return false
	})
}

func (v *venue) logon(sender string) *fixCaller {
	v.t.Helper()
	c := v.call(sender, nil)
	c.send("A", fixLogon)
	c.expect("35=A")
	return c
}

const restingBuy = "55=ABC|54=1|40=2|44=10.00|38=10|59=1|60=<now>|"

// What was numbered before a reset is sent before its answer, also by a connection that comes to
// it later. Market data that is followed goes on.
func TestFIXResetLosesNothing(t *testing.T) {
	v := openVenue(t, nil, func(c *Config) { c.Gateway.MarketDataInterval = logon.Duration(time.Millisecond) })
	a, b := v.logon("CLIENT1"), v.logon("CLIENT2")
	a.send("D", "11=rests|"+restingBuy)
	a.expect("35=8", "34=2", "150=0")
	a.send("e", "324=status|263=1|55=ABC|")
	a.expect("35=f", "34=3")
	next := func() (out uint64) {
		v.do(func() { out = v.market.Session(1).NextOut })
		return out
	}
	// The reset is read, and the connection is held until the fill and the reset are decided.
	v.paused.Store(true)
	b.send("D", "11=hits|55=ABC|54=2|40=2|44=10.00|38=10|59=0|60=<now>|")
	await(t, "the order is read", func() bool { return v.e.Waiting() == 1 })
	a.seq = 1
	a.send("A", fixLogon+"141=Y|")
	await(t, "the reset is read", func() bool { return v.e.Waiting() == 2 })
	v.e.loops.Holder(1).Visit(func(eventloop.Adapter) {
		v.paused.Store(false)
		await(t, "the numbers are reset", func() bool { return next() == 2 })
	})
	a.expect("35=8", "34=4", "150=F", "11=rests")
	a.expect("35=A", "34=1", "141=Y")
	v.requests <- func() {
		v.apply(&book.Command{Kind: book.TradingAction, Instrument: 1, Code: 'H'})
	}
	a.expect("35=f", "34=2", "324=status")
}

// Refused Logons do not end an absence: the orders go when the grace is over.
func TestFIXRefusedLogonsKeepNoOrders(t *testing.T) {
	v := openVenue(t, nil, func(c *Config) {
		c.FIXSessions[0].CancelOnDisconnect, c.Gateway.CancelGrace = true, logon.Duration(200*time.Millisecond)
	})
	a := v.logon("CLIENT1")
	a.send("D", "11=left|"+restingBuy)
	a.expect("35=8", "150=0")
	a.conn.Close()
	await(t, "its orders are cancelled", func() bool {
		c := v.call("CLIENT1", nil) // it has lost its numbers
		c.send("A", fixLogon)
		c.expect("35=5")
		c.conn.Close()
		return v.orders(1) == 0
	})
}

// A session whose password is being checked is not absent, however long that takes. One that comes
// after its grace is too late.
func TestFIXLogonUnderWayEndsAnAbsence(t *testing.T) {
	v := openVenue(t, nil, func(c *Config) {
		for i := range 2 {
			c.FIXSessions[i].PasswordHash = logon.HashPassword("secret-word", logon.PassingHashCost)
			c.FIXSessions[i].CancelOnDisconnect = true
		}
		c.Gateway.ReconnectGrace, c.Gateway.CancelGrace = logon.Duration(time.Hour), logon.Duration(time.Hour)
	})
	const logon = fixLogon + "554=secret-word|"
	callers := map[string]*fixCaller{}
	for _, name := range []string{"CLIENT1", "CLIENT2"} {
		c := v.call(name, nil)
		c.send("A", logon)
		c.expect("35=A")
		c.send("D", "11=left|"+restingBuy)
		c.expect("35=8", "150=0")
		callers[name] = c
	}
	// The next leader is another process, and here it knows no proofs either: every password is
	// hashed, and the hashes take long.
	resume := stopHashing(t)
	v.leadAnew()
	v.forgetPasswords()
	v.e.fix.disconnectAll("the leader changes")
	v.gone(1)
	back := v.call("CLIENT1", nil)
	back.seq = callers["CLIENT1"].seq
	back.send("A", logon)
	v.awaitLogon(1)
	await(t, "CLIENT2's orders are cancelled", func() bool {
		v.pass(time.Hour)
		return v.orders(2) == 0
	})
	if v.orders(1) != 1 {
		t.Error("CLIENT1 has lost its order while its password was being checked")
	}
	resume()
	back.expect("35=A")
	back.send("H", "11=left|55=ABC|54=1|")
	back.expect("35=8", "39=0")
}

// A replica that stops to lead while a password is being checked may lead again. Then that Logon is
// over: the session is absent when it is, and its orders are cancelled.
func TestFIXLogonOfAnEarlierLeadership(t *testing.T) {
	v := openVenue(t, nil, func(c *Config) {
		c.FIXSessions[0].PasswordHash = logon.HashPassword("secret-word", logon.PassingHashCost)
		c.FIXSessions[0].CancelOnDisconnect = true
		c.Gateway.CancelGrace = logon.Duration(time.Hour)
	})
	const logon = fixLogon + "554=secret-word|"
	a := v.call("CLIENT1", nil)
	a.send("A", logon)
	a.expect("35=A")
	a.send("D", "11=left|"+restingBuy)
	a.expect("35=8", "150=0")
	a.conn.Close()
	v.gone(1)
	resume := stopHashing(t)
	v.forgetPasswords()
	back := v.call("CLIENT1", nil)
	back.seq = 3
	back.send("A", logon)
	v.awaitLogon(1)
	v.e.fix.disconnectAll("another replica leads")
	await(t, "the session is absent, and its orders are cancelled", func() bool {
		v.pass(time.Hour)
		return v.orders(1) == 0
	})
	resume()
}

// stopHashing has all hashes of passwords wait until resume is called, or the test ends.
func stopHashing(t *testing.T) (resume func()) {
	for range cap(hashing.places) {
		hashing.places <- struct{}{}
	}
	resume = sync.OnceFunc(func() {
		for range cap(hashing.places) {
			<-hashing.places
		}
	})
	t.Cleanup(resume)
	return resume
}

// What a leader has found right is not hashed again by the next.
func TestFIXPasswordsAreNotHashedAgain(t *testing.T) {
	v := openVenue(t, nil, func(c *Config) {
		c.FIXSessions[0].PasswordHash = logon.HashPassword("secret-word", logon.PassingHashCost)
	})
	c := v.call("CLIENT1", nil)
	c.send("A", fixLogon+"554=secret-word|")
	c.expect("35=A")
	c.conn.Close()
	v.leadAnew()
	resume := stopHashing(t)
	wrong := v.call("CLIENT1", nil)
	wrong.send("A", fixLogon+"554=another-word|")
	await(t, "the wrong password waits for its hash", func() bool {
		waiting := &v.e.directory.checker.addresses
		waiting.mu.Lock()
		defer waiting.mu.Unlock()
		return len(waiting.of) > 0
	})
	again := v.call("CLIENT1", nil)
	again.seq = 2
	again.send("A", fixLogon+"554=secret-word|")
	again.expect("35=A")
	resume()
	wrong.refused()
}

// A client that disconnects, and comes back at once, is let in, each time.
func TestFIXReturnsAtOnce(t *testing.T) {
	v := openVenue(t, nil, func(c *Config) { c.Gateway.NewPerAddress = 0 })
	c := v.logon("CLIENT1")
	for range 50 {
		seq := c.seq
		c.conn.Close()
		c = v.call("CLIENT1", nil)
		c.seq = seq
		c.send("A", fixLogon)
		c.expect("35=A")
	}
}

// A Logon whose old connection says nothing any more takes its place. Its orders are still there.
func TestFIXReplacesADeadConnection(t *testing.T) {
	v := openVenue(t, nil, func(*Config) {})
	old := v.logon("CLIENT1")
	old.send("D", "11=left|"+restingBuy)
	old.expect("35=8", "150=0")
	c := v.call("CLIENT1", nil)
	c.seq = old.seq
	c.send("A", fixLogon)
	c.expect("35=A", "34=4")
	old.expect("35=1", "34=3", "112=TEST")
	old.refused()
	c.send("H", "11=left|55=ABC|54=1|")
	c.expect("35=8", "39=0")
}

// Messages are stamped with the time of the state machine if our clock is behind it: a leader
// before this one may have been ahead.
func TestFIXTimesNeverGoBack(t *testing.T) {
	v := openVenue(t, nil, func(*Config) {})
	v.do(func() {
		v.apply(&book.Command{Kind: book.Tick, Time: time.Now().Add(time.Minute).UnixNano()})
	})
	c := v.logon("CLIENT1")
	c.send("D", "11=a|"+restingBuy)
	c.expect("35=8", "34=2")
	c.send("2", "7=2|16=2|")
	frame := c.frame()
	sent, first := field(frame, "52"), field(frame, "122")
	if first == "" || sent < first {
		t.Errorf("122=%s is later than 52=%s in %s", first, sent, frame)
	}
}

// frame reads a message, with | for SOH.
func (c *fixCaller) frame() string {
	c.t.Helper()
	buf := make([]byte, 4096)
	_ = c.conn.SetReadDeadline(time.Now().Add(time.Minute))
	end := 0
	for {
		if at := bytes.Index(c.in, []byte("\x0110=")); at >= 0 && len(c.in) >= at+len("\x0110=000\x01") {
			end = at + len("\x0110=000\x01")
			break
		}
		n, err := c.conn.Read(buf)
		if err != nil {
			c.t.Fatal(err)
		}
		c.in = append(c.in, buf[:n]...)
	}
	frame := strings.ReplaceAll(string(c.in[:end]), "\x01", "|")
	c.in = c.in[end:]
	return frame
}

func field(frame, tag string) string {
	_, rest, _ := strings.Cut(frame, "|"+tag+"=")
	value, _, _ := strings.Cut(rest, "|")
	return value
}

// Many clients with passwords return at once to a leader that has checked none of them, while no
// password can be hashed: all are let in, and none loses its order.
func TestFIXManyReturnAtOnce(t *testing.T) {
	n := 100
	if text := os.Getenv("SESSIONS"); text != "" {
		n, _ = strconv.Atoi(text)
	}
	v := openVenue(t, nil, func(c *Config) {
		hash := logon.HashPassword("secret-word", logon.PassingHashCost)
		c.FIXSessions = nil
		for k := range n {
			c.FIXSessions = append(c.FIXSessions, logon.FIXSession{Sender: fmt.Sprintf("P%d", k), Target: "EXCHANGE", Participant: "FIRM1", PasswordHash: hash, CancelOnDisconnect: true})
		}
		c.Gateway.NewPerAddress, c.Gateway.MaxPerAddress, c.Gateway.MaxConnections = 0, 0, 2*n
	})
	callers := make([]*fixCaller, n)
	all := func(f func(k int)) {
		var wait sync.WaitGroup
		for k := range callers {
			wait.Go(func() { f(k) })
		}
		wait.Wait()
	}
	logon := func(k, seq int) {
		c := v.call(fmt.Sprintf("P%d", k), nil)
		callers[k], c.seq = c, seq
		c.send("A", fixLogon+"554=secret-word|")
		c.expect("35=A")
	}
	all(func(k int) {
		logon(k, 1)
		callers[k].send("D", "11=rests|"+restingBuy)
		callers[k].expect("35=8", "150=0")
	})
	stopHashing(t)
	v.leadAnew()
	v.e.fix.disconnectAll("the leader changes")
	start := time.Now()
	all(func(k int) { logon(k, 3) })
	t.Logf("%d sessions were let in again within %v", n, time.Since(start).Round(time.Millisecond))
	all(func(k int) {
		callers[k].send("H", "11=rests|55=ABC|54=1|")
		callers[k].expect("35=8", "39=0")
	})
}

// An orderly end would leave TIME_WAIT behind, which delays a later connection from the same port.
func TestAChangeOfLeaderResetsConnections(t *testing.T) {
	v := openVenue(t, nil, func(*Config) {})
	c := v.logon("CLIENT1")
	v.e.fix.disconnectAll("the leader changes")
	if _, err := io.ReadAll(c.conn); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the connection ended with %v, want a reset", err)
	}
}
