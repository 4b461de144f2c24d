package client

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"exchange/book"
	"exchange/fix"
)

// SampleOptions of one of the demo's traders.
type SampleOptions struct {
	Number      int // 0 …: even ones quote, odd ones take
	Session     Credentials
	Addresses   []string
	Instruments []SampleInstrument
	// WithAuctions is a further instrument, which has phases; nil: there is none.
	WithAuctions *SampleInstrument
	OnDown       func(reason string) // as in Options
}

// SampleInstrument says how the traders trade an instrument, in its units.
type SampleInstrument struct {
	Symbol   string
	Decimals book.Decimals
	// Price is where they start, Step how far apart their prices are, and Size their smallest
	// order.
	Price, Step, Size int64
}

// SampleShare is an instrument that starts at 100.00.
func SampleShare(symbol string) SampleInstrument {
	return SampleInstrument{Symbol: symbol, Price: 100_0000, Step: 100, Size: 10}
}

// Sample traders' habits.
const (
	sampleOpenMax = 64 // orders each keeps open
	sampleDepth   = 8  // steps from the middle at most
	// samplePause is the average time between two actions. The first openingActions follow each
	// other faster, so that the books fill at once.
	samplePause, openingPause = 300 * time.Millisecond, 20 * time.Millisecond
	openingActions            = 150
	// resetEvery is after how many actions a trader resets its sequence numbers. The exchange keeps
	// a session's reports until then.
	resetEvery = 4000
)

// sample is one trader: it quotes around a price that wanders, cancels and replaces what lies far
// off, and crosses now and then.
type sample struct {
	o        SampleOptions
	rng      *rand.Rand
	blotter  *Blotter
	next     int
	actions  int
	mid      []int64 // by symbol
	auctions auctionTrader
}

// RunSample trades until the context ends.
func RunSample(ctx context.Context, o SampleOptions) {
	s := &sample{o: o, rng: rand.New(rand.NewPCG(uint64(o.Number)+1, uint64(time.Now().UnixNano()))), blotter: NewBlotter()}
	s.next = int(time.Now().UnixMilli()) // an earlier demo in this market has used lower ids
	c := New(Options{
		Credentials: o.Session, Addresses: o.Addresses, AdoptNumbers: true,
		OnReceived: s.take, OnDown: o.OnDown, OnUp: func(string) { s.auctions.subscribed = false },
	})
	if in := o.WithAuctions; in != nil {
		s.auctions = auctionTrader{SampleInstrument: in, last: in.Price}
	}
	for _, in := range o.Instruments {
		s.mid = append(s.mid, in.Price)
		c.Initiator.SetDecimals(in.Symbol, in.Decimals)
	}
	var session sync.WaitGroup
	defer session.Wait()
	session.Go(func() { c.Run(ctx) })
	for ctx.Err() == nil {
		if c.Up() {
			c.Do(s.act)
		}
		pause := samplePause
		if s.actions < openingActions {
			pause = openingPause
		}
		select {
		case <-ctx.Done():
		case <-time.After(pause/2 + rand.N(pause)):
		}
	}
}

// take follows the reports; the last price is where the trader thinks the market is.
func (s *sample) take(_ *fix.Initiator, r *fix.Received, _ int64) {
	s.blotter.Take(r)
	if at := s.indexOf(r.Symbol); at >= 0 && r.Is("8") && r.ExecType == 'F' {
		s.mid[at] = r.LastPx
	}
	if s.auctions.has(r.Symbol) {
		s.takeOfAuctions(r)
	}
}

func (s *sample) indexOf(symbol [8]byte) int {
	return slices.IndexFunc(s.o.Instruments, func(in SampleInstrument) bool { return in.Symbol == Text8(symbol) })
}

func (s *sample) act(i *fix.Initiator, now int64) {
	s.actions++
	switch open := s.openIn(false); {
	case s.actions%resetEvery == 0:
		i.ResetNumbers(now)
	case s.actions%resetEvery == resetEvery/2:
		// A reset repeats the latest reports, so the trader forgets their ids between two resets.
		clear(s.blotter.Executions)
		clear(s.blotter.Answers)
	case s.o.WithAuctions != nil && (!s.auctions.subscribed || s.rng.IntN(auctionEvery) == 0):
		s.actInAuctions(i, now)
	case open >= sampleOpenMax || open > 4 && s.rng.IntN(8) == 0:
		s.change(i, now, false)
	default:
		at := s.rng.IntN(len(s.o.Instruments))
		i.NewOrderSingle(now, s.order(&s.o.Instruments[at], s.mid[at]))
	}
}

// openIn counts the open orders in the instrument with auctions, or those in the others.
func (s *sample) openIn(auctions bool) (count int) {
	for _, open := range s.blotter.Open {
		if s.auctions.has(open.Symbol) == auctions {
			count++
		}
	}
	return count
}

// order makes an order for continuous trading, near a price.
func (s *sample) order(in *SampleInstrument, mid int64) *fix.Order {
	o := &fix.Order{ClOrdID: []byte(s.id()), Symbol: []byte(in.Symbol), Side: book.Side(s.rng.IntN(2)), Qty: int64(1+s.rng.IntN(10)) * in.Size}
	away := int64(1+s.rng.IntN(sampleDepth)) * in.Step
	if s.o.Number%2 == 1 && s.rng.IntN(3) > 0 {
		away, o.TIF = -int64(2+s.rng.IntN(4))*in.Step, book.ImmediateOrCancel
	}
	if o.Side == book.Buy {
		away = -away
	}
	o.Price = max(mid+away+int64(s.rng.IntN(3)-1)*in.Step, in.Step)
	return o
}

// change cancels one of the orders that openIn counts, or moves it to another price.
func (s *sample) change(i *fix.Initiator, now int64, auctions bool) {
	// whichever comes first: the map's order is as good as any here
	for _, open := range s.blotter.Open {
		if open.Asked || s.auctions.has(open.Symbol) != auctions {
			continue
		}
		o := open.Ask(s.id())
		if at := s.indexOf(open.Symbol); at >= 0 {
			o.Price += int64(s.rng.IntN(5)-2) * s.o.Instruments[at].Step
		}
		if s.rng.IntN(3) == 0 && o.Price > 0 && !auctions {
			i.OrderCancelReplaceRequest(now, o)
		} else {
			i.OrderCancelRequest(now, o)
		}
		return
	}
}

func (s *sample) id() string {
	s.next++
	return fmt.Sprintf("%s-%d", s.o.Session.Sender, s.next)
}
