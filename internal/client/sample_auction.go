package client

import (
	"bytes"

	"exchange/book"
	"exchange/fix"
)

// Habits in an instrument with auctions.
const (
	auctionEvery   = 6  // one of so many actions is about it
	auctionOpenMax = 32 // orders each keeps open there
	// In a call, each trader's prices scatter by callScatter steps around an opinion of its own,
	// which is about callOpinion steps away from the last price.
	callScatter = 20
	callOpinion = 15
)

// auctionTrader is what a sample trader knows of the instrument with auctions. It follows the phase
// by SecurityStatus.
type auctionTrader struct {
	*SampleInstrument
	subscribed    bool // on the present connection
	trading, call bool
	last, opinion int64
}

func (a *auctionTrader) has(symbol [8]byte) bool {
	return a.SampleInstrument != nil && a.Symbol == Text8(symbol)
}

// takeOfAuctions follows a message about the instrument.
func (s *sample) takeOfAuctions(r *fix.Received) {
	a := &s.auctions
	if r.Is("8") && r.ExecType == 'F' {
		a.last = r.LastPx
	}
	if !r.Is("f") {
		return
	}
	inCall := bytes.Contains(r.Raw, []byte("\x01326=21\x01"))
	if inCall && !a.call { // the pull to the first price keeps a demo that runs for days near it
		a.opinion = a.scatter(s, a.last+(a.Price-a.last)/8, callOpinion)
	}
	a.call, a.trading = inCall, bytes.Contains(r.Raw, []byte("\x01326=17\x01"))
}

// scatter gives a price on a step, normally distributed around another one.
func (a *auctionTrader) scatter(s *sample, price int64, steps float64) int64 {
	return max(price/a.Step+int64(s.rng.NormFloat64()*steps), 1) * a.Step
}

// actInAuctions enters or cancels an order, as the phase allows. In a call the orders cross.
func (s *sample) actInAuctions(i *fix.Initiator, now int64) {
	a := &s.auctions
	if !a.subscribed {
		a.subscribed = true
		i.Send(now, "e", []byte("55="+a.Symbol+"\x01263=1\x01324=phase\x01"))
	}
	switch {
	case s.openIn(true) >= auctionOpenMax:
		s.change(i, now, true)
	case a.call:
		o := s.order(a.SampleInstrument, a.opinion)
		o.TIF, o.Price = book.Day, a.scatter(s, a.opinion, callScatter)
		if s.rng.IntN(20) == 0 {
			o.Type = book.MarketOrder
		}
		i.NewOrderSingle(now, o)
	case a.trading:
		i.NewOrderSingle(now, s.order(a.SampleInstrument, a.last))
	}
}
