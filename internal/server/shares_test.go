package server

import (
	"fmt"
	"testing"
	"time"

	"exchange/book"
)

// sendLargest sends fill-or-kill orders with 4,000 fills each, after the icebergs that they take.
func sendLargest(from *fixPeer, orders int) {
	for range 4 * orders {
		from.send("D", fmt.Sprintf("11=w%d|55=ABC|54=2|38=1000|111=1|40=2|44=10|60=%s", from.next, from.now()))
	}
	for range orders {
		from.send("D", fmt.Sprintf("11=w%d|55=ABC|54=1|38=4000|40=2|44=10|59=4|60=%s", from.next, from.now()))
	}
}

// runBeside runs the cluster while the firm OTHER sends an order in DEF every 10 ms.
func (s *contest) runBeside(d time.Duration) {
	other := s.clients["X"]
	for range d / (10 * time.Millisecond) {
		other.send("D", fmt.Sprintf("11=x%d|55=DEF|54=1|38=1|40=2|44=1|59=3|60=%s", other.next, other.now()))
		s.run(10 * time.Millisecond)
	}
}

// overdraw makes the firm WORST wait at replica 1 for the longest time, which is 5 s. The debt of a
// real order ends after half a second, and the session's whole backlog then passes.
func (s *contest) overdraw() {
	sendLargest(s.clients["W1"], 1)
	s.runBeside(100 * time.Millisecond)
	r := s.all[1].r
	r.shares.accounts.Spend(s.net.Now(), r.entry.Firm(1), 100_000_000)
}

// largestFilled returns how many orders of sendLargest a client has seen filled.
func largestFilled(p *fixPeer) int { return p.count("14=4000") }

func TestACostlyFirmGetsItsShareAtAnyReplica(t *testing.T) {
	for gateway := 1; gateway <= 2; gateway++ {
		s := newContest(t, firmsPlan{gateway: gateway})
		worst := s.clients["W1"]
		sendLargest(worst, 1)
		s.runBeside(20 * time.Millisecond)
		sendLargest(worst, 5)
		// The firm has saved up the steps of almost two such orders, and earns those of another one
		// in half a second. An order begins as soon as the earlier ones are paid for.
		s.runBeside(800 * time.Millisecond)
		if got := largestFilled(worst); got != 4 {
			t.Errorf("at replica %d, %d orders are filled beside another firm", gateway, got)
		}
		s.run(1200 * time.Millisecond)
		if got := largestFilled(worst); got != 6 {
			t.Errorf("at replica %d, %d orders are filled when the other firm has left", gateway, got)
		}
	}
}

// The orders that give way to their firm's later requests are queued in the book, however many.
func TestABurstOfCostlyOrdersGetsNoLargerShare(t *testing.T) {
	s := newContest(t, firmsPlan{gateway: 1})
	worst := s.clients["W1"]
	sendLargest(worst, 1)
	s.runBeside(20 * time.Millisecond)
	sendLargest(worst, 100)
	s.runBeside(800 * time.Millisecond)
	if got := largestFilled(worst); got != 4 {
		t.Errorf("%d orders are filled", got)
	}
}

// A firm that keeps sending has a backlog for longer than any one order may wait.
func TestALongBacklogGetsNoLargerShare(t *testing.T) {
	s := newContest(t, firmsPlan{gateway: 1, cancelOnDisconnect: true})
	worst := s.clients["W1"]
	for range 8 {
		for range 5 {
			sendLargest(worst, 1)
		}
		s.runBeside(time.Second)
	}
	// The firm earns the steps of two such orders a second.
	if got := largestFilled(worst); got < 15 || got > 22 || worst.closed {
		t.Errorf("%d of 40 orders are filled in 8 s; the session is closed: %v", got, worst.closed)
	}
}

func TestAHeldSessionEntersOneOrderEveryHalfSecond(t *testing.T) {
	s := newContest(t, firmsPlan{gateway: 1, cancelOnDisconnect: true})
	s.overdraw()
	worst := s.clients["W1"]
	before := worst.count("150=0")
	sendLargest(worst, 2)
	s.runBeside(1750 * time.Millisecond)
	if got := worst.count("150=0") - before; got != 3 {
		t.Errorf("%d of 10 orders are accepted, want 3", got)
	}
}

func TestAHeldSessionsOrdersEndWhenItsClientLeaves(t *testing.T) {
	for gateway := 1; gateway <= 2; gateway++ {
		s := newContest(t, firmsPlan{gateway: gateway, cancelOnDisconnect: true})
		worst := s.clients["W1"]
		worst.send("D", "11=resting|55=DEF|54=2|38=1|40=2|44=50|60="+worst.now())
		for range 12 {
			sendLargest(worst, 1)
			s.runBeside(20 * time.Millisecond)
		}
		if got := largestFilled(worst); got > 4 {
			t.Fatalf("at replica %d, %d orders are filled, so the session is not held", gateway, got)
		}
		worst.venue.Hangup()
		s.runBeside(300 * time.Millisecond)
		if s.market().Session(1).Connected {
			t.Errorf("at replica %d, the disconnect still waits", gateway)
		}
	}
}

func TestASecondLogonDoesNotDisplaceAHeldSession(t *testing.T) {
	for at := 1; at <= 2; at++ {
		s := newContest(t, firmsPlan{gateway: 1})
		worst, r := s.clients["W1"], s.all[1].r
		s.overdraw()
		for range 12 {
			sendLargest(worst, 1)
			s.runBeside(20 * time.Millisecond)
		}
		rival, answered := s.dialFIX(at, "W1", worst.next), false
		for range 100 {
			s.runBeside(20 * time.Millisecond)
			if !answered && worst.count("112=TEST") > 0 {
				worst.send("0", "112=TEST")
				answered = true
			}
		}
		if worst.closed || !answered || rival.count("35=5") != 1 {
			t.Errorf("the session is closed: %v; a Logon at replica %d gets:\n%s", worst.closed, at, rival)
		}
		if !r.shares.queue.Holds() || !r.isOverdrawn(1) {
			t.Errorf("with a Logon at replica %d, the session is no longer held", at)
		}
	}
}

func TestTheTakerPaysForAnotherFirmsIcebergs(t *testing.T) {
	s := newContest(t, firmsPlan{gateway: 1})
	maker, taker := s.clients["L"], s.clients["W1"]
	for range 24 {
		maker.send("D", fmt.Sprintf("11=l%d|55=ABC|54=2|38=1000|111=1|40=2|44=10|60=%s", maker.next, maker.now()))
	}
	for range 6 {
		s.runBeside(20 * time.Millisecond)
		taker.send("D", fmt.Sprintf("11=w%d|55=ABC|54=1|38=4000|40=2|44=10|59=4|60=%s", taker.next, taker.now()))
	}
	s.runBeside(20 * time.Millisecond)
	maker.send("D", "11=quote|55=DEF|54=2|38=1|40=2|44=50|60="+maker.now())
	s.runBeside(20 * time.Millisecond)
	if got := largestFilled(taker); got != 2 && got != 3 || maker.count("11=quote") != 1 {
		t.Errorf("the taker has filled %d orders, and the maker has %d answers", got, maker.count("11=quote"))
	}
}

func TestACostlyFirmThatIsAloneIsNotSlowed(t *testing.T) {
	s := newContest(t, firmsPlan{gateway: 1})
	worst := s.clients["W1"]
	sendLargest(worst, 6)
	s.run(100 * time.Millisecond)
	if got := largestFilled(worst); got != 6 {
		t.Errorf("%d orders are filled", got)
	}
}

// overdrawnContest returns a cluster in which the firm WORST is overdrawn. The next piece of its
// work waits at the leader, and a new order of its session W1 waits at a follower.
func overdrawnContest(t *testing.T) *contest {
	s := newContest(t, firmsPlan{gateway: 2})
	worst := s.clients["W1"]
	worst.send("D", "11=resting|55=DEF|54=2|38=1|40=2|44=50|60="+worst.now())
	sendLargest(worst, 1)
	s.runBeside(20 * time.Millisecond)
	sendLargest(worst, 3)
	s.runBeside(100 * time.Millisecond)
	worst.send("D", "11=held|55=DEF|54=2|38=1|40=2|44=50|60="+worst.now())
	s.runBeside(20 * time.Millisecond)
	if largestFilled(worst) != 3 || worst.count("11=held") != 0 || !s.all[1].r.leader.PutsOffPiece() {
		t.Fatalf("the firm does not wait:\n%s", worst)
	}
	return s
}

func TestNobodyWaitsForAnOverdrawnFirmsPause(t *testing.T) {
	const soon = 10 * time.Millisecond
	t.Run("its other session cancels", func(t *testing.T) {
		s := overdrawnContest(t)
		risk := s.clients["W2"]
		risk.send("q", "11=all|530=1|55=DEF|60="+risk.now())
		if took := risk.await("35=r", 1); took > soon {
			t.Errorf("the mass cancel takes %v", took)
		}
	})
	t.Run("another firm trades in its instrument", func(t *testing.T) {
		s := overdrawnContest(t)
		other := s.clients["L"]
		other.send("D", "11=l|55=ABC|54=1|38=1|40=2|44=1|60="+other.now())
		if took := other.await("150=0", 1); took > soon {
			t.Errorf("the order takes %v", took)
		}
	})
	t.Run("its instrument is halted", func(t *testing.T) {
		s := overdrawnContest(t)
		s.propose(book.Command{Kind: book.TradingAction, Instrument: 1, Code: book.StateHalted})
		if took := s.await("the work ends", func() bool { return s.market().Unfinished() == 0 }); took > soon {
			t.Errorf("the work ends after %v", took)
		}
	})
}

func TestAHeldOrderSurvivesAChangeOfLeader(t *testing.T) {
	s := overdrawnContest(t)
	s.crash(1)
	s.runBeside(time.Second)
	if worst := s.clients["W1"]; largestFilled(worst) != 4 || worst.count("11=held") != 1 || worst.closed {
		t.Errorf("%d orders are filled:\n%s", largestFilled(worst), worst)
	}
}

// The heartbeat counter must rise while the book matches an order that cannot be divided.
func TestTheLongestPieceRaisesTheHeartbeat(t *testing.T) {
	s := newContest(t, firmsPlan{gateway: 1})
	r, fills, longest := s.all[1].r, uint64(0), uint64(0)
	beat := r.outbox.Beat
	r.outbox.Beat = func() {
		longest = max(longest, r.market.Trades()-fills)
		fills = r.market.Trades()
		beat()
	}
	sendLargest(s.clients["W1"], 1)
	s.clients["W1"].await("14=4000", 1)
	if longest == 0 || longest > 256 {
		t.Errorf("%d fills lie between two heartbeats", longest)
	}
}
