package drill

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"time"

	"exchange/book"
	"exchange/fix"
	"exchange/internal/client"
	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/marketdata/itch"
)

// One run of the drill of auctions, while the other clients trade other instruments:
//
//  1. The operator begins a call, and a bidder enters thousands of orders that cross.
//  2. The leader is killed at one of the moments of auctionKills.
//  3. The call ends. The operator closes the instrument, which ends the orders that are left.
//  4. The feed must have one auction, and the bidder the fills of price and time at its one price.
//     The replicas that lived through it must have the same state.

var auctionScenarios = []Scenario{{
	Name: auctionScenario, Short: "kill -9 of the leader during a call phase, at its end, and between the " +
		"fills of its auction",
	variants: len(auctionKills), market: auctionMarket,
	strike: (*scene).killInAuction, mend: (*scene).finishAuction,
	within: func(r *Report) *Distribution { return &r.KillToFirstDecision },
}}

const (
	auctionScenario = "auction-kill"
	auctionSymbol   = "XYZ1"
	auctionSender   = "CLIENT1"
	// auctionBids is how many orders a call has: their fills take several log entries.
	auctionBids = 4000
	// bidsAtOnce is how many of them are under way at a time.
	bidsAtOnce = 256
)

// auctionMarket lets the call after a halt last a second.
func auctionMarket(c *config.Config) {
	cluster.SampleMarket(c)
	c.Instruments[slices.IndexFunc(c.Instruments, func(i config.Instrument) bool { return i.Symbol == auctionSymbol })].CallSeconds = 1
}

// auctionKills lead to the moment of the kill, one for each run. Each has the call ended.
var auctionKills = []func(*auctionRun) error{
	func(r *auctionRun) error { // at the first fill
		err := r.awaitBids(auctionBids)
		r.endCall()
		select {
		case <-r.firstFill:
		case <-r.ctx.Done():
		}
		return err
	},
	func(r *auctionRun) error { // while the orders come in
		r.endCall()
		return r.awaitBids(1 + r.rng.IntN(auctionBids/2))
	},
	func(r *auctionRun) error { // with the operator's command under way
		err := r.awaitBids(auctionBids)
		r.endCall()
		time.Sleep(r.upTo(killWithin))
		return err
	},
	func(r *auctionRun) error { // in a call that the leader's timer ends
		r.ended <- nil
		err := inOrder(func() error { return r.awaitBids(auctionBids) }, r.step("halt"), r.step("phase", "continuous"), r.step("resume"))
		time.Sleep(r.upTo(time.Second))
		return err
	},
}

// auctionRun is one run.
type auctionRun struct {
	operator
	number    int
	bidder    *client.Client
	logOut    func()
	killedAt  time.Time
	firstFill chan struct{}
	ended     chan error // the result of endCall

	// The bidder's lock guards the rest.
	bids    []auctionBid
	sent    int
	blotter *client.Blotter
	fills   []fill
}

type auctionBid struct {
	side               book.Side
	price, qty, filled int64
}

func (s *scene) newAuctionRun(ctx context.Context) *auctionRun {
	r := &auctionRun{operator: operator{s, ctx}, number: 1, firstFill: make(chan struct{}), ended: make(chan error, 1),
		blotter: client.NewBlotter()}
	if s.auction != nil {
		r.number = s.auction.number + 1
	}
	middle := int64(loadMid + loadTick*s.rng.IntN(100))
	for range auctionBids {
		side := book.Side(s.rng.IntN(2))
		r.bids = append(r.bids, auctionBid{side: side, qty: int64(1 + s.rng.IntN(100)),
			price: middle + loadTick*int64(s.rng.IntN(41)-10)*int64(1-2*int(side))})
	}
	return r
}

// killInAuction does steps 1 and 2.
func (s *scene) killInAuction(ctx context.Context, leader int) (int64, error) {
	r := s.newAuctionRun(ctx)
	s.auction = r
	if err := r.step("phase", "call")(); err != nil {
		return 0, err
	}
	r.logOn()
	if err := auctionKills[(r.number-1)%len(auctionKills)](r); err != nil {
		return 0, err
	}
	defer func() { r.killedAt = time.Now() }()
	return s.cluster.Kill(leader, true)
}

// step is a step that runs an admin command about the instrument until it succeeds.
func (r *auctionRun) step(command string, phase ...string) func() error {
	return func() error {
		_, err := r.perform(command, url.Values{"operator": {"drill"}, "symbol": {auctionSymbol}, "phase": phase})
		return err
	}
}

// endCall asks for the auction as soon as all orders are acknowledged. It does not wait.
func (r *auctionRun) endCall() {
	r.work.Go(func() {
		r.ended <- inOrder(func() error { return r.awaitBids(auctionBids) }, r.step("phase", "continuous"))
	})
}

func (r *auctionRun) logOn() {
	file := r.cluster.Describe()
	session := file.FIXSessions[slices.IndexFunc(file.FIXSessions, func(s cluster.Session) bool { return s.Sender == auctionSender })]
	r.bidder = client.New(client.Options{Credentials: client.Credentials(session), AdoptNumbers: true, Silence: r.o.silence,
		Addresses: r.addressesFor(r.number, cluster.Replica.FIXAddress), OnReceived: r.received})
	ctx, cancel := context.WithCancel(r.ctx)
	var running sync.WaitGroup
	running.Go(func() { r.bidder.Run(ctx) })
	r.work.Go(running.Wait)
	r.logOut = func() {
		cancel()
		running.Wait()
	}
}

func (r *auctionRun) received(i *fix.Initiator, m *fix.Received, now int64) {
	trades := r.blotter.Trades
	r.blotter.Take(m)
	if r.blotter.Trades > trades {
		var run, bid int
		if n, _ := fmt.Sscanf(client.Text(m.ClOrdID), "%d-%d", &run, &bid); n == 2 && run == r.number {
			r.bids[bid].filled += m.LastQty
		}
		r.fills = append(r.fills, fill{match: m.Match, qty: m.LastQty, price: m.LastPx})
		if trades == 0 {
			close(r.firstFill)
		}
	}
	for ; i.Active() && r.sent < min(auctionBids, r.blotter.Acknowledged+bidsAtOnce); r.sent++ {
		b := &r.bids[r.sent]
		i.NewOrderSingle(now, &fix.Order{ClOrdID: []byte(strconv.Itoa(r.number) + "-" + strconv.Itoa(r.sent)),
			Symbol: []byte(auctionSymbol), Side: b.side, Price: b.price, Qty: b.qty})
	}
}

// awaitBidder waits until something holds of the bidder.
func (r *auctionRun) awaitBidder(complaint string, holds func() bool) error {
	return r.wait(r.ctx, func() (ok bool) {
		r.bidder.Locked(func(int64) { ok = holds() })
		return ok
	}, complaint)
}

func (r *auctionRun) awaitBids(n int) error {
	return r.awaitBidder("the orders of the call phase are not acknowledged", func() bool { return r.blotter.Acknowledged >= n })
}

// finishAuction does steps 3 and 4, and brings the killed replica back.
func (s *scene) finishAuction(killed int) error {
	r := s.auction
	defer r.logOut()
	if err := inOrder(
		func() error { return <-r.ended },
		func() error {
			return r.wait(r.ctx, func() bool { return s.feed.auctionsEnded() > 0 }, "the call phase does not end")
		},
		r.step("phase", "closed"),
		func() error {
			return r.awaitBidder("the close does not end the day orders", func() bool { return len(r.blotter.Open) == 0 })
		},
	); err != nil {
		return err
	}
	if v := s.cluster.Client().Look(s.cluster.HTTP(), false); !v.Agree {
		s.report.Diverged++
		s.fault("auction %d: state hashes at command %d differ: %v", r.number, v.CommonIndex, v.Hashes)
	}
	feed := s.feed.takeAuction()
	r.bidder.Locked(func(int64) {
		for _, fault := range append(r.judge(feed), r.blotter.Faults...) {
			s.report.RuleFaults++
			s.fault("auction %d: %s", r.number, fault)
		}
	})
	s.report.Auctions++
	if at := uint64(r.killedAt.Sub(r.killedAt.Truncate(24 * time.Hour))); feed[0].Timestamp < at && at < feed[len(feed)-1].Timestamp {
		s.report.KilledInAuction++
	}
	return s.cluster.Restart(killed)
}

// judge compares the auction's executions and its cross on the feed, the bidder's fills, and the
// orders.
func (r *auctionRun) judge(feed []itch.Message) (faults []string) {
	cross, executions := feed[len(feed)-1], feed[:len(feed)-1]
	fault := func(format string, args ...any) { faults = append(faults, fmt.Sprintf(format, args...)) }
	price, volume := int64(cross.Price), int64(cross.Shares)
	// Demand falls and supply rises with the price, and every tick nearby has orders.
	if at, below, above := r.volumeAt(price), r.volumeAt(price-loadTick), r.volumeAt(price+loadTick); at != volume || max(below, above) > at || at == 0 {
		fault("%d trade at %d; the orders give %d there, %d a tick below, and %d a tick above", volume, price, at, below, above)
	}
	if len(executions) != len(r.fills) {
		fault("the feed has %d executions, and the bidder %d fills", len(executions), len(r.fills))
	}
	for i, m := range executions[:min(len(executions), len(r.fills))] {
		if f := r.fills[i]; m.Type != itch.ExecutedWithPrice || int64(m.Price) != price || f != (fill{match: m.Match, qty: int64(m.Shares), price: price}) {
			fault("the price is %d; the feed has %c of %d at %d as match %d, and the bidder %+v", price, m.Type, m.Shares, m.Price, m.Match, f)
			break
		}
	}
	inTurn := slices.Clone(r.bids) // they were sequenced as they were sent
	slices.SortStableFunc(inTurn, func(a, b auctionBid) int { return cmp.Compare(a.rank(), b.rank()) })
	left := [2]int64{volume, volume}
	for _, b := range inTurn {
		due := min(b.qty, left[b.side])
		left[b.side] -= due
		if b.filled != due {
			fault("by price and time %d of the order %+v are filled", due, b)
			break
		}
	}
	return faults
}

// rank is lower for the orders of a side that are filled first.
func (b auctionBid) rank() int64 { return b.price * int64(2*int(b.side)-1) }

// volumeAt is how much can trade at a price.
func (r *auctionRun) volumeAt(price int64) int64 {
	var sums [2]int64
	for _, b := range r.bids {
		if b.rank() <= (auctionBid{side: b.side, price: price}).rank() {
			sums[b.side] += b.qty
		}
	}
	return min(sums[book.Buy], sums[book.Sell])
}

// auctionFeed has the executions and crosses of the auction's instrument. The model of continuous
// trading (rules.go) does not get that instrument's messages.
type auctionFeed struct {
	locate   uint16 // 0: not known yet
	messages []itch.Message
	crosses  int
}

// take tells whether a message is about the instrument.
func (a *auctionFeed) take(message []byte) bool {
	var m itch.Message
	if a == nil || itch.Decode(message, &m) != nil {
		return false
	}
	if m.Type == itch.StockDirectory && m.Stock.String() == auctionSymbol {
		a.locate = m.Locate
	}
	if m.Locate != a.locate || a.locate == 0 {
		return false
	}
	switch m.Type {
	case itch.CrossTrade:
		a.crosses++
		fallthrough
	case itch.OrderExecuted, itch.ExecutedWithPrice:
		a.messages = append(a.messages, m)
	}
	return true
}

func (f *feedCheck) auctionsEnded() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.auctions.crosses
}

// takeAuction gives the messages since the last call.
func (f *feedCheck) takeAuction() []itch.Message {
	f.mu.Lock()
	defer f.mu.Unlock()
	messages := f.auctions.messages
	f.auctions.messages, f.auctions.crosses = nil, 0
	return messages
}
