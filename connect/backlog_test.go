package connect

import (
	"context"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"exchange/book"
	"exchange/fix"
	"exchange/ouch"
)

// serveOnce lets a venue serve one connection at a TCP port. The result waits for its end.
func serveOnce(t *testing.T, v *venue) (addresses []string, wait func()) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	var serving sync.WaitGroup
	serving.Go(func() {
		if c, err := l.Accept(); err == nil {
			v.accept().serveSocket(c)
		}
	})
	return []string{l.Addr().String()}, serving.Wait
}

// serveSocket answers each read, until the client closes.
func (w *wire) serveSocket(c net.Conn) {
	defer c.Close()
	for b := make([]byte, 4096); !w.ended(); {
		n, err := c.Read(b)
		if err != nil {
			return
		}
		w.up = append(w.up, b[:n]...)
		for range 3 { // A request waits until the reports of earlier days are delivered.
			w.serve(func(n int) int { return n })
		}
		_, _ = c.Write(w.down)
		w.down = nil
	}
}

func ouchBid(t *testing.T, s *Session[*ouch.Initiator]) (number uint32) {
	s.Do(func(i *ouch.Initiator, now int64) { number = sendOUCHBid(t, i, now) })
	return number
}

func sendOUCHBid(t *testing.T, i *ouch.Initiator, now int64) uint32 {
	number, err := i.Send(now, &ouch.Request{Type: ouch.EnterOrder, Symbol: ouch.MakeSymbol("ABC"),
		Side: ouch.SideBuy, Quantity: 1, Price: 10_0000, TimeInForce: ouch.TIFDay, Display: ouch.DisplayVisible,
		Capacity: ouch.CapacityAgency, Sweep: 'N', Cross: ouch.CrossNone})
	if err != nil {
		t.Error(err)
	}
	return number
}

func TestOUCHReturnsBeforeTheReportsOfEarlierDays(t *testing.T) {
	const orders = 1500
	v := newVenue(&plan{protocol: book.OUCH})
	// The function run enters orders, and returns the UserRefNums of all Accepted reports.
	run := func(o Options, count, old int) (sent, accepted []uint32) {
		answers, returned := make(chan ouch.Report, 2*orders), make(chan struct{})
		release := sync.OnceFunc(func() { close(returned) })
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		context.AfterFunc(ctx, release)
		o.OnReport = func(_ *ouch.Initiator, _ uint64, r *ouch.Report, _ int64) {
			if r.Type == ouch.Accepted || r.Type == ouch.Rejected {
				<-returned
				answers <- *r
			}
		}
		var wait func()
		o.Addresses, wait = serveOnce(t, v)
		o.Silence = time.Minute
		s, err := OUCH(ctx, o)
		if err != nil || ctx.Err() != nil {
			t.Fatalf("OUCH has waited for the callback: %v", err)
		}
		defer wait()
		defer s.Close()
		release()
		if !s.Up() {
			t.Error(s.Err())
		}
		for range count {
			sent = append(sent, ouchBid(t, s))
		}
		for range old + count {
			r := <-answers
			if r.Type == ouch.Rejected {
				t.Fatalf("UserRefNum %d is rejected", r.UserRefNum)
			}
			accepted = append(accepted, r.UserRefNum)
		}
		return sent, accepted
	}
	saved := Options{StateFile: filepath.Join(t.TempDir(), "state")}
	run(saved, 0, 0)
	all, _ := run(Options{AdoptNumbers: true}, orders, 0)
	for _, o := range []Options{{Number: 1}, saved} {
		v.newDay(0)
		sent, accepted := run(o, 1, len(all))
		all = append(all, uint32(len(all)+1))
		if sent[0] != all[len(all)-1] || !slices.Equal(accepted, all) || v.market.Resting() != 1 {
			t.Errorf("the order has UserRefNum %d, and %d orders rest", sent[0], v.market.Resting())
		}
	}
}

// logOnAt logs a session on at a venue, without goroutines.
func logOnAt(v *venue, s *Session[*fix.Initiator]) *wire {
	w := v.accept()
	s.protocol.connect(w.now)
	w.turn(s)
	return w
}

// turn passes the session's output to the venue, and the venue's output to the session.
func (w *wire) turn(s *Session[*fix.Initiator]) {
	w.up = append(w.up, s.protocol.Bytes()...)
	s.protocol.Sent(len(s.protocol.Bytes()))
	w.serve(func(n int) int { return n })
	_, _ = s.protocol.receive(w.now, w.down, nil)
	w.down = nil
}

func TestASlowProgramConfirmsItsReportsAtClose(t *testing.T) {
	v, reports := newVenue(&plan{protocol: book.FIX, resetOnLogon: true}), 0
	o := Options{Credentials: own, OnReceived: func(_ *fix.Initiator, m *fix.Received, _ int64) {
		if m.Is("8") {
			reports++
			v.now += int64(50 * time.Millisecond)
		}
	}}
	s := NewFIX(o)
	w := logOnAt(v, s)
	for id := range 20 {
		bid(s.Initiator, v.now, id)
	}
	w.turn(s)
	v.sell(20)
	for open := s.protocol.logout(v.now); open; open = s.protocol.tick(v.now) {
		w.turn(s)
		v.now += int64(time.Millisecond)
	}
	w.left, w.orderly = true, true
	w.turn(s)
	s = NewFIX(o)
	logOnAt(v, s).turn(s)
	if !s.protocol.loggedOn() || reports != 40 {
		t.Errorf("the two runs have got %d reports", reports)
	}
}

func TestCloseWaitsFiveSecondsForASilentExchange(t *testing.T) {
	s := NewFIX(Options{Credentials: own})
	w := logOnAt(newVenue(&plan{protocol: book.FIX}), s)
	now := w.now
	for open := s.protocol.logout(now); open; open = s.protocol.tick(now) {
		now += int64(tickEvery)
	}
	waited, written := time.Duration(now-w.now), fix.Readable(s.protocol.Bytes())
	if waited != 5*time.Second || !strings.Contains(written, "|35=5|") {
		t.Errorf("after %v, the session has written %s", waited, written)
	}
}

func TestOrdersAreTakenInEachFIXVersion(t *testing.T) {
	for _, version := range []*fix.Version{fix.FIX42, fix.FIX44} {
		answers := ""
		s := NewFIX(Options{Credentials: own, Version: version, OnReceived: func(_ *fix.Initiator, m *fix.Received, _ int64) {
			answers += string(m.MsgType[:1]) + strings.Trim(string(m.ExecType), "\x00") + " "
		}})
		w := logOnAt(newVenue(&plan{protocol: book.FIX, version: version}), s)
		bid(s.Initiator, w.now, 1)
		s.Initiator.OrderCancelReplaceRequest(w.now, &fix.Order{ClOrdID: []byte("2"), OrigClOrdID: []byte("1"),
			Symbol: []byte("ABC"), Type: book.Limit, Price: 10_0000, Qty: 2})
		w.turn(s)
		if answers != "A 80 85 " {
			t.Errorf("%s: the answers are %s", version.BeginString, answers)
		}
	}
}
