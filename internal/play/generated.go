package play

import (
	"encoding/binary"
	"math/rand/v2"
	"time"

	"exchange/book"
	"exchange/internal/lab/orderflow"
)

// The habits of generated flow.
const (
	generatedGap     = 50 * time.Millisecond
	generatedResting = 80 // orders
	generatedDepth   = 20 // steps from the middle, at most
	// A step is a tick, or this part of the price if that is more.
	generatedStepsInPrice = 10_000
	// backstopEvery is how often the backstops follow the middle.
	backstopEvery = time.Second
)

// generator quotes around a middle that wanders, cancels its oldest orders, and takes liquidity.
type generator struct {
	random      *rand.Rand
	start, mid  int64 // in steps
	size        int64 // of the smallest order, in units
	stepInUnits int64
	lastID      uint64
	now         time.Duration
	resting     []uint64 // the ids of the quotes, the oldest first

	backstop    int64 // the quantity of a backstop, in units; 0: the flow has none
	backstopDue time.Duration
}

// GenerateWithBackstops returns an endless flow around a price, in units. It begins with a full
// book. The same arguments give the same flow, and its orders tell nothing about the seed or about
// later orders.
//
// Unless the quantity is 0, each side has a backstop: an order of that quantity, in units, just
// behind the quotes. While nobody can afford to fill a backstop, no trade and no auction has a
// price beyond it, whatever other traders agree among themselves. Run needs Options.MoveBackstops
// for such a flow.
func GenerateWithBackstops(in Instrument, price int64, seed uint64, quantity int64) *Flow {
	read := func(emit func(step) error) error {
		var key [32]byte
		binary.LittleEndian.PutUint64(key[:], seed)
		g := generator{random: rand.New(rand.NewChaCha8(key)), size: smallestQuote(in), backstop: quantity,
			stepInUnits: max(price/generatedStepsInPrice/in.Tick, 1) * in.Tick}
		g.start = max(price/g.stepInUnits, 1)
		g.mid = g.start
		for {
			for _, s := range g.moveBackstops() {
				if err := emit(s); err != nil {
					return err
				}
			}
			if err := emit(g.next()); err != nil {
				return err
			}
		}
	}
	return &Flow{instruments: []Instrument{in}, read: read, hasBackstops: quantity != 0, renews: true}
}

// smallestQuote returns 10 lots, or 0.001 if that is more, so that a fine lot does not make the
// book thin.
func smallestQuote(in Instrument) int64 {
	return max(10, rescale(1, 3, in.Decimals.Quantity())/in.Lot) * in.Lot
}

// next returns the flow's next order or cancel. Time passes only while the book is full.
func (g *generator) next() step {
	if len(g.resting) > generatedResting {
		oldest := g.resting[0]
		g.resting = g.resting[1:]
		return step{op: opSweep, time: g.now, id: oldest}
	}
	if len(g.resting) == generatedResting {
		g.now += generatedGap
		g.wander()
		if g.random.IntN(5) == 0 {
			return g.order(orderflow.IOC, -3)
		}
	}
	s := g.quote()
	g.resting = append(g.resting, s.id)
	return s
}

// moveBackstops returns the steps that give the backstops their new prices, if that is due.
func (g *generator) moveBackstops() (steps []step) {
	if g.backstop == 0 || g.now < g.backstopDue {
		return nil
	}
	g.backstopDue = g.now + backstopEvery
	for _, side := range []book.Side{book.Buy, book.Sell} {
		s := g.orderOn(side, opBackstop, generatedDepth+1)
		s.qty = g.backstop
		steps = append(steps, s)
	}
	return steps
}

// wander moves the middle. The chance of a step away from the start falls with the distance, so
// that a flow which runs for days stays within a tenth of its price.
func (g *generator) wander() {
	if g.random.IntN(4) != 0 {
		return
	}
	if reach := max(g.start/10, 1); g.start+g.random.Int64N(2*reach)-reach >= g.mid {
		g.mid++
	} else {
		g.mid--
	}
}

func (g *generator) quote() step {
	return g.order(orderflow.Add, 1+min(g.random.Int64N(generatedDepth), g.random.Int64N(generatedDepth)))
}

// order makes an order on a random side, so many steps behind the middle.
func (g *generator) order(op orderflow.Op, away int64) step {
	s := g.orderOn(book.Side(g.random.IntN(2)), op, away)
	s.qty = (1 + g.random.Int64N(20)) * g.size
	return s
}

// orderOn makes an order without a quantity.
func (g *generator) orderOn(side book.Side, op orderflow.Op, away int64) step {
	g.lastID++
	if side == book.Buy {
		away = -away
	}
	return step{op: op, side: side, time: g.now, id: g.lastID, price: max(g.mid+away, 1) * g.stepInUnits}
}
