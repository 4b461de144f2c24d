package gateway

import (
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/logon"
	"exchange/ouch"
	"exchange/ouch/soupbin"
)

// openDays opens a venue with the newest rules.
func openDays(t *testing.T) *venue {
	v := openVenue(t, nil, func(c *Config) { c.Gateway.WriteTimeout = logon.Duration(time.Hour) })
	v.do(func() { v.apply(&book.Command{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour()}) })
	return v
}

// beginDay lets a day begin, in as many pieces as that takes.
func (v *venue) beginDay(session string, flags uint8) {
	v.do(func() {
		for v.market.FeedSession() != session || v.market.Opening() {
			if v.market.Unfinished() != 0 {
				v.apply(&book.Command{Kind: book.Tick})
			} else {
				v.apply(&book.Command{Kind: book.NewDay, ClientID: book.MakeClientID(session), Flags: flags})
			}
		}
		v.e.Answer(v.changed)
	})
}

// soupLine is a connection of OUCH1 that shows each packet as a few words.
type soupLine struct {
	net.Conn
	t testing.TB
}

func (v *venue) logIn(session string, number uint64) soupLine {
	name, _ := soupbin.MakeSession(session)
	login := loginOf("OUCH1", "change-me1")
	login.Session, login.Number = name, number
	l := soupLine{v.dial(), v.t}
	_ = l.SetDeadline(time.Now().Add(time.Minute))
	l.send(login.AppendTo(nil))
	return l
}

func (l soupLine) send(b []byte) {
	l.t.Helper()
	if _, err := l.Write(b); err != nil {
		l.t.Fatal(err)
	}
}

// enter sends resting orders with the UserRefNums from first to last.
func (l soupLine) enter(channel uint8, first, last uint32) {
	l.t.Helper()
	q := ouch.Request{Type: ouch.EnterOrder, Side: 'B', Quantity: 100, Symbol: ouch.MakeSymbol("ABC"), Price: 10_0000,
		TimeInForce: '0', Display: 'Y', Capacity: 'P', Sweep: 'N', Cross: 'N', ClOrdID: ouch.MakeClOrdID("x")}
	q.Tags.Set(ouch.TagUserRefIdx, uint64(channel))
	var b []byte
	for q.UserRefNum = first; q.UserRefNum <= last; q.UserRefNum++ {
		b = soupbin.AppendPacket(b, soupbin.Unsequenced, q.AppendTo(nil))
	}
	l.send(b)
}

// next reads the next packet that is no heartbeat and no text.
func (l soupLine) next() string {
	var length [2]byte
	if _, err := io.ReadFull(l, length[:]); errors.Is(err, io.EOF) {
		return "closed"
	} else if err != nil {
		return err.Error()
	}
	b := make([]byte, int(length[0])<<8|int(length[1]))
	if _, err := io.ReadFull(l, b); err != nil {
		return err.Error()
	}
	var r ouch.Report
	switch {
	case b[0] == 'H' || b[0] == '+':
		return l.next()
	case b[0] != 'S':
		return strings.Join(strings.Fields(string(b[:1])+" "+string(b[1:])), " ")
	case r.Parse(b[1:]) != nil:
		return fmt.Sprintf("no report: %q", b)
	case r.Type == ouch.SystemEvent:
		return "day " + string(r.Event)
	case r.Type == ouch.Canceled:
		return fmt.Sprintf("C %d/%d %c", r.Tags.UserRefIdx(), r.UserRefNum, r.Reason)
	}
	return fmt.Sprintf("%c %d/%d", r.Type, r.Tags.UserRefIdx(), r.UserRefNum)
}

func (l soupLine) expect(packets ...string) {
	l.t.Helper()
	for _, want := range packets {
		if got := l.next(); got != want {
			l.t.Fatalf("got %q, want %q", got, want)
		}
	}
}

// A connected account gets its cancels, the end of the day and the end of the session. The next
// session begins at 1, in all channels.
func TestOUCHSessionEndsWithTheDay(t *testing.T) {
	onBothMachines(t, func(t *testing.T) {
		v := openDays(t)
		for day := 1; day <= 3; day++ {
			l := v.logIn("", 1)
			l.expect(fmt.Sprintf("A DAY%07d 1", day), "day S")
			l.enter(0, 1, 2)
			l.enter(7, 1, 1)
			l.expect("A 0/1", "A 0/2", "A 7/1")
			v.beginDay(fmt.Sprintf("DAY%07d", day+1), book.ResetNumbers)
			l.expect("C 0/1 E", "C 0/2 E", "C 7/1 E", "day E", "Z", "closed")
			l.Close()
		}
	})
}

// A client that has read nothing when the day ends gets all of it, though it goes on sending. None
// of what it sends is executed in the new day, and its socket is closed in the end.
func TestSlowOUCHClientGetsTheEndOfTheDay(t *testing.T) {
	const orders = 1000
	defer func(before int) { keptReports = before }(keptReports)
	keptReports = 2048 // the store's own copy of the ended stream lacks the first reports
	v := openDays(t)
	v.narrow(v.e.ouch.ports[0])
	session, _ := v.market.SessionByName("OUCH1")
	l := v.logIn("", 1)
	_ = l.Conn.(*net.TCPConn).SetReadBuffer(4096)
	l.expect("A DAY0000001 1", "day S")
	l.enter(0, 1, orders)
	await(t, "the orders rest", func() bool { return v.orders(session) == orders })
	v.beginDay("DAY2", book.ResetNumbers)
	l.enter(0, orders+1, orders+500)
	for _, format := range []string{"A 0/%d", "C 0/%d E"} {
		for n := 1; n <= orders; n++ {
			l.expect(fmt.Sprintf(format, n))
			l.send([]byte("\x00\x01R"))
		}
	}
	l.expect("day E", "Z", "closed")
	await(t, "the connection ends though the client does not close it", func() bool {
		v.later.Add(int64(time.Minute))
		return !v.e.connected(session)
	})
	l = v.logIn("DAY2", 1)
	l.send([]byte("\x00\x02UQ"))
	l.expect("A DAY2 1")
	got := l.next()
	for strings.HasPrefix(got, "C ") { // without a close, the exchange has no receipt for the last ones
		got = l.next()
	}
	if got != "day S" {
		t.Fatalf("got %q, want the start of the day", got)
	}
	l.expect("Q 0/1")
}

// What happened while an account was away comes once, before the start of the next day that the
// account attends. What it has read does not come again.
func TestAbsentOUCHAccountGetsItsReportsInTheNextSession(t *testing.T) {
	for _, number := range []uint64{0, 1} {
		v := openDays(t)
		session, _ := v.market.SessionByName("OUCH1")
		l := v.logIn("", 1)
		l.expect("A DAY0000001 1", "day S")
		l.enter(0, 1, 2)
		l.enter(7, 1, 1)
		l.expect("A 0/1", "A 0/2", "A 7/1")
		v.sell(1, 100)
		l.expect("E 0/1")
		if tcp, is := l.Conn.(*net.TCPConn); is {
			_ = tcp.CloseWrite() // Close would reset it if a heartbeat has come
		} else {
			l.Close()
		}
		await(t, "the account is away", func() bool { return !v.e.connected(session) })
		v.sell(2, 150)
		v.beginDay("DAY2", book.ResetNumbers)
		v.beginDay("DAY3", book.ResetNumbers)
		l = v.logIn("", number)
		l.expect("A DAY3 1", "E 0/2", "E 7/1", "C 7/1 E", "day S")
		l.enter(0, 1, 1)
		l.expect("A 0/1")
		v.beginDay("DAY4", book.ResetNumbers)
		l.expect("C 0/1 E", "day E", "Z")
		l.Close()
		v.logIn("", 1).expect("A DAY4 1", "day S")
	}
}

// A client whose connection breaks may not have the last reports, unless its next login says so.
func TestOUCHReportsOfABrokenConnectionAreCarriedOver(t *testing.T) {
	for _, resumes := range []bool{false, true} {
		v := openDays(t)
		session, _ := v.market.SessionByName("OUCH1")
		away := func() bool { return !v.e.connected(session) }
		l := v.logIn("", 1)
		l.enter(0, 1, 1)
		l.expect("A DAY0000001 1", "day S", "A 0/1")
		v.sell(1, 100)
		l.expect("E 0/1")
		_ = l.Conn.(*net.TCPConn).SetLinger(0)
		l.Close()
		await(t, "the account is away", away)
		want := []string{"A DAY2 1", "E 0/1", "day S"}
		if resumes {
			l = v.logIn("DAY0000001", 4)
			l.expect("A DAY0000001 4")
			l.send([]byte("\x00\x01O"))
			await(t, "the account has logged out", away)
			want = []string{"A DAY2 1", "day S"}
		}
		v.beginDay("DAY2", book.ResetNumbers)
		v.logIn("", 1).expect(want...)
	}
}

// The exchange's own end of a connection does not show that the client has its last reports.
func TestOUCHReportsThatAHungClientHasNotReadAreCarriedOver(t *testing.T) {
	for _, end := range []string{"hangs", "dies", "is disconnected"} {
		t.Run(end, func(t *testing.T) {
			v := openDays(t)
			session, _ := v.market.SessionByName("OUCH1")
			l := v.logIn("", 1)
			l.enter(0, 1, 2)
			l.expect("A DAY0000001 1", "day S", "A 0/1", "A 0/2")
			v.sell(1, 100)
			l.expect("E 0/1") // the exchange cannot see that it was read
			if end == "is disconnected" {
				v.do(func() {
					v.apply(&book.Command{Kind: book.Disconnect, Session: session, Epoch: v.market.Session(session).Epoch})
					v.e.Answer(v.changed)
				})
				l.expect("closed")
				await(t, "the account is away", func() bool { return !v.e.connected(session) })
			}
			v.beginDay("DAY2", book.ResetNumbers)
			if end != "is disconnected" {
				l.expect("C 0/2 E", "day E", "Z")
			}
			if end == "dies" {
				_ = l.Conn.(*net.TCPConn).SetLinger(0)
				l.Close()
			}
			v.logIn("", 1).expect("A DAY2 1", "E 0/1", "C 0/2 E", "day S")
		})
	}
}

// An execution that later packets have confirmed comes again unless the client closes in order.
func TestOUCHExecutionsComeAgainOnlyAfterABadClose(t *testing.T) {
	for _, end := range []string{"stays open", "dies", "hangs"} {
		t.Run(end, func(t *testing.T) {
			v := openDays(t)
			session, _ := v.market.SessionByName("OUCH1")
			l := v.logIn("", 1)
			l.enter(0, 1, 1)
			l.expect("A DAY0000001 1", "day S", "A 0/1")
			v.sell(1, 100)
			l.expect("E 0/1")
			for range 2 {
				v.later.Add(int64(2 * time.Second))
				l.send([]byte("\x00\x02UQ"))
				l.expect("Q 0/2")
			}
			v.beginDay("DAY2", book.ResetNumbers)
			l.expect("day E", "Z")
			if end == "stays open" {
				v.logIn("", 0).expect("A DAY2 1", "E 0/1", "day S")
				return
			}
			if end == "dies" {
				_ = l.Conn.(*net.TCPConn).SetLinger(0)
				l.Close()
			}
			await(t, "the connection ends", func() bool {
				if end == "hangs" {
					v.later.Add(int64(time.Minute))
				}
				return !v.e.connected(session)
			})
			v.logIn("", 1).expect("A DAY2 1", "E 0/1", "day S")
		})
	}
}

// A login that overtakes the close of the ended session waits for it, and gets nothing again.
func TestOUCHLoginWaitsForALateClose(t *testing.T) {
	defer func(before time.Duration) { clockSlower = before }(clockSlower)
	clockSlower = 1000
	v := openDays(t)
	old := v.logIn("", 1)
	old.enter(0, 1, 1)
	old.expect("A DAY0000001 1", "day S", "A 0/1")
	v.sell(1, 100)
	v.beginDay("DAY2", book.ResetNumbers)
	old.expect("E 0/1", "day E", "Z")
	// The market's time stands still too, so that no limit can end the wait.
	v.do(func() { v.apply(&book.Command{Kind: book.Tick, Time: time.Now().Add(time.Hour).UnixNano()}) })
	l := v.logIn("", 1)
	l.enter(0, 1, 1)
	await(t, "the login is deferred", func() (is bool) {
		v.do(func() { is = len(v.events) == 1 && v.events[0].Code == book.SessionInUse })
		return is
	})
	old.Close()
	session, _ := v.market.SessionByName("OUCH1")
	await(t, "the order rests", func() bool {
		v.e.ouch.each((*client).Tick)
		return v.orders(session) == 1
	})
	l.expect("A DAY2 1", "day S", "A 0/1")
}

// sell lets OUCH2 sell to the orders of soupLine.enter.
func (v *venue) sell(number uint32, shares int64) {
	v.do(func() {
		session, _ := v.market.SessionByName("OUCH2")
		v.apply(&book.Command{Kind: book.Logon, Protocol: book.OUCH, Session: session})
		v.apply(&book.Command{Kind: book.Enter, Protocol: book.OUCH, Session: session, Epoch: v.market.Session(session).Epoch,
			InSeq: uint64(number), ClientID: book.NumberID(number), Instrument: 1, Side: book.Sell, Qty: shares, Price: 1000})
		v.e.Answer(v.changed)
	})
}

// loginsOfTheOldSession gives the answers to a client that has missed a reset and resends an order.
func loginsOfTheOldSession(t *testing.T) (answers []string, open int) {
	v := openDays(t)
	session, _ := v.market.SessionByName("OUCH1")
	l := v.logIn("", 1)
	l.expect("A DAY0000001 1", "day S")
	l.enter(0, 1, 1) // its answer is not read
	await(t, "the order rests", func() bool { return v.orders(session) == 1 })
	l.Close()
	await(t, "the account is away", func() bool { return !v.e.connected(session) })
	v.beginDay("DAY2", book.ResetNumbers)
	for _, name := range []string{"DAY0000001", "", ""} {
		l = v.logIn(name, 2)
		l.enter(0, 1, 1)
		answers = append(answers, l.next())
	}
	return answers, v.orders(session)
}

// A login that continues the old session is rejected, with its name or without, however often.
func TestOUCHLoginOfTheOldSessionIsRejected(t *testing.T) {
	if answers, open := loginsOfTheOldSession(t); strings.Join(answers, ", ") != "J S, J S, J S" || open != 0 {
		t.Errorf("answers %q, %d open orders", answers, open)
	}
}

// If the sequence numbers are kept, UserRefNums begin anew all the same. Requests that are resent
// because their answers were lost are not executed again, and new ones may begin at 1. A resent
// UserRefNum 1 is rejected, because it might be new.
func TestOUCHResendsOfYesterdayAreNotExecuted(t *testing.T) {
	v := openDays(t)
	session, _ := v.market.SessionByName("OUCH1")
	l := v.logIn("", 1)
	l.expect("A DAY0000001 1", "day S")
	l.enter(0, 1, 3)
	l.enter(7, 1, 1)
	l.expect("A 0/1")
	await(t, "the orders rest", func() bool { return v.orders(session) == 4 })
	l.Close()
	v.beginDay("DAY2", 0)
	l = v.logIn("DAY0000001", 3)
	l.enter(0, 2, 3)
	l.enter(7, 1, 1)
	l.enter(0, 1, 2)
	l.send([]byte("\x00\x02UQ"))
	l.expect("A DAY0000001 3", "A 0/2", "A 0/3", "A 7/1", "C 0/1 E", "C 0/2 E", "C 0/3 E", "C 7/1 E", "day E", "day S",
		"J 7/1", "A 0/1", "A 0/2", "Q 0/3")

	// A client that has all its answers, or reads the stream from its start, begins at 1 at once.
	l.Close()
	v.beginDay("DAY3", 0)
	l = v.logIn("", 16)
	l.enter(0, 1, 1)
	l.expect("A DAY0000001 16", "C 0/1 E", "C 0/2 E", "day E", "day S", "A 0/1")
	v.beginDay("DAY4", 0)
	l = v.logIn("", 1)
	l.enter(0, 1, 1)
	await(t, "the order rests", func() bool { return v.orders(session) == 1 })
}

// A login that was checked before a reset and decided after it is not let in under the old name.
func TestOUCHLoginAcrossAResetIsNotAccepted(t *testing.T) {
	v := openDays(t)
	v.paused.Store(true)
	l := v.logIn("DAY0000001", 1)
	await(t, "the login waits", func() bool { return v.e.Waiting() > 0 })
	v.beginDay("DAY2", book.ResetNumbers)
	v.paused.Store(false)
	l.expect("closed")
}
