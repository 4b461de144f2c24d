package server

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/testnet"
)

// This file tests one rule beside a firm with expensive orders. Once a cancel, a mass cancel, a
// block, a halt or a rollover has been answered, no order trades that it covers, and that its
// replica had read before it.

// withdrawal is a way to end the orders of the session W1. The function run returns once it has
// been answered, and then lets the market trade again.
type withdrawal struct {
	name string
	// If keepsResting is true, the withdrawal covers only the orders that have not come to rest.
	keepsResting bool
	run          func(s *contest, symbol string, ids []string)
}

var withdrawals = []withdrawal{
	{name: "cancels", run: func(s *contest, symbol string, ids []string) {
		p := s.clients["W1"]
		for _, id := range ids {
			p.send("F", fmt.Sprintf("11=end-%s|41=%s|55=%s|54=2|60=%s", id, id, symbol, p.now()))
		}
		p.await("11=end-"+ids[len(ids)-1], 1)
	}},
	{name: "a mass cancel", run: func(s *contest, _ string, _ []string) {
		p := s.clients["W1"]
		p.send("q", "11=end|530=7|60="+p.now())
		p.await("35=r", 1)
	}},
	{name: "an operator's cancel", run: func(s *contest, _ string, _ []string) { s.operate(book.OperateParticipant) }},
	{name: "a block", run: func(s *contest, _ string, _ []string) {
		s.operate(book.OperateBlock)
		s.operate(book.OperateUnblock)
	}},
	{name: "a halt", keepsResting: true, run: func(s *contest, symbol string, _ []string) {
		halt := book.Command{Kind: book.TradingAction, Instrument: 1 + uint16(strings.Count(symbol, "DEF")), Code: book.StateHalted}
		s.propose(halt)
		s.run(5 * time.Millisecond)
		halt.Code = book.StateTrading
		s.propose(halt)
	}},
	{name: "a rollover", run: func(s *contest, _ string, _ []string) {
		s.propose(book.Command{Kind: book.NewDay, ClientID: book.MakeClientID("DAY0000002")})
		s.await("the next day", func() bool { return s.market().FeedSession() == "DAY0000002" && !s.market().Opening() })
	}},
}

// operate applies an operator's action to the firm WORST, and waits until the action is done.
func (s *contest) operate(code byte) {
	request := uint64(s.net.Now())
	s.propose(book.Command{Kind: book.Operate, Code: code, InSeq: request,
		ClientID: book.MakeClientID("ann"), OrigID: book.MakeClientID("WORST")})
	s.await("the action is done", func() bool {
		action, _ := s.market().ActionByRequest(request)
		return action.Done
	})
}

// sendExpensive makes the firm WORST exceed its quota of time, with its own icebergs or a rival's.
// It returns when the leader defers the firm's last order.
func (s *contest) sendExpensive(r *rand.Rand) {
	maker, taker := s.clients[[]string{"W2", "L"}[r.IntN(2)]], s.clients["W2"]
	for sent := 0; sent < 4 || !s.all[1].r.leader.PutsOffPiece(); sent++ {
		if sent == 20 {
			s.t.Fatal("the leader defers no order")
		}
		for range 4 {
			maker.send("D", fmt.Sprintf("11=m%d|55=ABC|54=2|38=1000|111=1|40=2|44=10|60=%s", maker.next, maker.now()))
		}
		s.runBeside(10 * time.Millisecond)
		taker.send("D", fmt.Sprintf("11=t%d|55=ABC|54=1|38=4000|40=2|44=10|59=4|60=%s", taker.next, taker.now()))
		s.runBeside(10 * time.Millisecond)
	}
}

// withdraw plays one seed. It returns how many of the withdrawn orders had not traded.
func withdraw(t *testing.T, seed uint64) (ended int) {
	r, how := rand.New(rand.NewPCG(seed, 125)), withdrawals[seed%uint64(len(withdrawals))]
	s := newContestOfSize(t, firmsPlan{gateway: 1 + r.IntN(2)}, 1<<14)
	desk, rival, symbol := s.clients["W1"], s.clients["L"], []string{"ABC", "DEF"}[seed/uint64(len(withdrawals))%2]
	rival.send("D", fmt.Sprintf("11=bid|55=%s|54=1|38=1000|40=2|44=5|59=1|60=%s", symbol, rival.now()))
	s.sendExpensive(r)
	var ids []string
	for n := range 1 + r.IntN(30) {
		price := 5 // The order trades with the rival's bid, unless it has to wait.
		if !how.keepsResting && r.IntN(2) == 0 {
			price = 20
		}
		ids = append(ids, fmt.Sprint("own", n))
		desk.send("D", fmt.Sprintf("11=own%d|55=%s|54=2|38=1|40=2|44=%d|60=%s", n, symbol, price, desk.now()))
	}
	// An operator's command goes before the requests that are on their way to the leader.
	s.await("the orders are read", func() bool { return len(desk.sent) == 0 })
	s.runBeside(time.Duration(1+r.IntN(4)) * 10 * time.Millisecond)

	began := s.net.Now()
	how.run(s, symbol, ids)
	if took := time.Duration(s.net.Now() - began); took > 100*time.Millisecond {
		t.Errorf("seed %d: the answer to %s takes %v of simulated time", seed, how.name, took)
	}
	s.run(2 * time.Millisecond) // The reports of earlier trades reach the client.
	filled := desk.count("150=F")
	for range 6 {
		rival.send("D", fmt.Sprintf("11=l%d|55=%s|54=1|38=100000|40=2|44=30|59=3|60=%s", rival.next, symbol, rival.now()))
		s.runBeside(100 * time.Millisecond)
	}
	if late := desk.count("150=F") - filled; late != 0 {
		t.Errorf("seed %d: %d orders in %s trade after %s", seed, late, symbol, how.name)
	}
	for _, id := range ids {
		if !bytes.Contains(desk.got, []byte("="+id+"\x01")) {
			t.Errorf("seed %d: order %s has no answer after %s", seed, id, how.name)
			break
		}
	}
	return len(ids) - filled
}

func TestNoOrderTradesAfterItsWithdrawalIsAnswered(t *testing.T) {
	ended := map[string]int{}
	for seed := range uint64(len(withdrawals) * testnet.Share(20)) {
		ended[withdrawals[seed%uint64(len(withdrawals))].name] += withdraw(t, seed)
	}
	for name, orders := range ended {
		if orders == 0 {
			t.Errorf("%s has never ended an order", name)
		}
	}
}
