package connect

import (
	"context"
	"net"
	"slices"
	"testing"
	"time"

	"exchange/book"
	"exchange/fix"
	"exchange/internal/testnet"
	"exchange/ouch"
)

const sweptOrders = 50

// sweep lets a session bid, and then get all its fills in one read. The channel gets a value for
// each later write of the session.
func sweep[I any](t *testing.T, s *Session[I], protocol book.Protocol, order func(I, int64, int)) <-chan bool {
	v, writes := newVenue(&plan{protocol: protocol}), make(chan bool, 4*sweptOrders)
	began := time.Unix(0, v.now)
	s.o.Clock = func() time.Time { return began }
	near, far := net.Pipe()
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan outcome)
	go func() { ended <- s.converseAndMove(ctx, near, "pipe") }()
	t.Cleanup(func() {
		far.Close()
		cancel()
		<-ended
	})
	go func() {
		w, swept := v.accept(), false
		for b := make([]byte, readBuffer); ; {
			n, err := far.Read(b)
			if err != nil {
				return
			}
			if swept {
				writes <- true
				continue
			}
			w.up = append(w.up, b[:n]...)
			w.serve(func(n int) int { return n })
			swept = v.market.Resting() == sweptOrders
			if swept {
				v.sell(sweptOrders)
				w.serve(func(n int) int { return n })
			}
			if len(w.down) > 0 {
				_, _ = far.Write(w.down)
			}
			w.down = nil
		}
	}()
	testnet.Until(t, s.Up, "the session does not log on")
	s.Do(func(i I, now int64) {
		for id := range sweptOrders {
			order(i, now, id)
		}
	})
	return writes
}

// checkHedges makes a request in the first fill's callback, and lets the second callback wait until
// that request is written. Each further callback waits a moment for a Do of another goroutine.
func checkHedges[I any](t *testing.T, protocol book.Protocol, create func(onFill func(I, int64)) *Session[I],
	order func(I, int64, int)) {
	fills, begun, done := 0, make(chan (<-chan bool), 1), make(chan int, 1)
	var s *Session[I]
	s = create(func(i I, now int64) {
		fills++
		switch {
		case fills == 1:
			order(i, now, sweptOrders)
		case fills == 2:
			writes := <-begun
			testnet.Until(t, func() bool { return len(writes) > 0 }, "the hedge waits for the next callback")
			go s.Do(func(I, int64) { done <- fills })
		case len(done) == 0:
			time.Sleep(20 * time.Millisecond)
		}
	})
	begun <- sweep(t, s, protocol, order)
	testnet.Until(t, func() bool { return len(done) > 0 }, "Do never runs")
	if after := <-done; after == sweptOrders {
		t.Error("Do has waited for all callbacks")
	}
}

func TestRequestsDoNotWaitForTheRestOfARead(t *testing.T) {
	t.Run("FIX", func(t *testing.T) {
		checkHedges(t, book.FIX, func(onFill func(*fix.Initiator, int64)) *Session[*fix.Initiator] {
			return NewFIX(Options{Credentials: own, OnReceived: func(i *fix.Initiator, m *fix.Received, now int64) {
				if m.ExecType == 'F' {
					onFill(i, now)
				}
			}})
		}, func(i *fix.Initiator, now int64, id int) { bid(i, now, id) })
	})
	t.Run("OUCH", func(t *testing.T) {
		checkHedges(t, book.OUCH, func(onFill func(*ouch.Initiator, int64)) *Session[*ouch.Initiator] {
			return NewOUCH(Options{OnReport: func(i *ouch.Initiator, _ uint64, r *ouch.Report, now int64) {
				if r.Type == ouch.Executed {
					onFill(i, now)
				}
			}})
		}, func(i *ouch.Initiator, now int64, _ int) { sendOUCHBid(t, i, now) })
	})
}

func TestAMassCancelEndsTheSessionsOrders(t *testing.T) {
	for _, symbol := range []string{"", "ABC"} {
		v, s := newVenue(&plan{protocol: book.FIX}), NewFIX(Options{Credentials: own})
		w := logOnAt(v, s)
		bid(s.Initiator, v.now, 1)
		s.Initiator.OrderMassCancelRequest(v.now, &fix.Order{ClOrdID: []byte("all"), Symbol: []byte(symbol)})
		w.turn(s)
		if v.market.Orders() != 1 || v.market.Resting() != 0 {
			t.Errorf("for the symbol %q, %d of %d orders rest", symbol, v.market.Resting(), v.market.Orders())
		}
	}
}

func TestAnOrderWithPossResendIsEnteredOnceAcrossADay(t *testing.T) {
	v, s := newVenue(&plan{protocol: book.FIX}), NewFIX(Options{Credentials: own})
	w := logOnAt(v, s)
	order := fix.Order{ClOrdID: []byte("hedge"), Symbol: []byte("ABC"), Type: book.Limit, Price: 10_0000, Qty: 1,
		PossResend: true}
	for range 2 {
		s.Initiator.NewOrderSingle(v.now, &order)
		w.turn(s)
		v.newDay(0)
	}
	if v.market.Orders() != 1 {
		t.Errorf("%d orders were entered", v.market.Orders())
	}
}

func TestOUCHTellsARestoreFromAReset(t *testing.T) {
	v, calls := newVenue(&plan{protocol: book.OUCH}), []string{}
	s := NewOUCH(Options{Number: 1,
		OnSessionEnd: func([]ouch.Request) { calls = append(calls, "end") },
		OnNewHistory: func() { calls = append(calls, "history") }})
	logIn := func() {
		for range 2 { // A login to an ended session is refused.
			if w := v.accept(); !s.protocol.loggedOn() {
				s.protocol.connect(v.now)
				w.up = append(w.up, s.protocol.Bytes()...)
				w.serve(func(n int) int { return n })
				_, _ = s.protocol.receive(v.now, w.down, nil)
			}
		}
		s.protocol.connect(v.now)
	}
	logIn()
	v.newDay(book.ResetNumbers)
	v.now += int64(time.Minute)
	logIn()
	v.restore(v.log)
	logIn()
	if want := []string{"end", "history", "end"}; !slices.Equal(calls, want) {
		t.Errorf("the program got %q, not %q", calls, want)
	}
}

func TestDoDoesNotWaitForTodaysReportsAfterARestart(t *testing.T) {
	v := newVenue(&plan{protocol: book.OUCH})
	run := func(o Options, then func(*Session[*ouch.Initiator])) {
		var served func()
		o.Addresses, served = serveOnce(t, v)
		s, err := OUCH(t.Context(), o)
		if err != nil {
			t.Fatal(err)
		}
		then(s)
		s.Close()
		served()
	}
	run(Options{}, func(s *Session[*ouch.Initiator]) {
		for range sweptOrders {
			ouchBid(t, s)
		}
	})
	reports, done := 0, false
	run(Options{Number: 1, OnReport: func(*ouch.Initiator, uint64, *ouch.Report, int64) {
		reports++
		if !done {
			time.Sleep(20 * time.Millisecond)
		}
	}}, func(s *Session[*ouch.Initiator]) {
		s.Do(func(*ouch.Initiator, int64) {
			done = true
			if reports >= sweptOrders {
				t.Error("Do has waited for all callbacks")
			}
		})
	})
}
