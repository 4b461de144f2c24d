package play

import (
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
)

// generator quotes around a middle that wanders, cancels its oldest orders, and takes liquidity.
type generator struct {
	random      *rand.Rand
	start, mid  int64 // in steps
	size        int64 // of the smallest order, in units
	stepInUnits int64
	lastID      uint64
}

// Generate returns an endless flow around a price, in units. It begins with a full book. The same
// arguments give the same flow.
func Generate(in Instrument, price int64, seed uint64) *Flow {
	read := func(emit func(step) error) error {
		g := generator{random: rand.New(rand.NewPCG(seed, uint64(price))), size: 10 * in.Lot,
			stepInUnits: max(price/generatedStepsInPrice/in.Tick, 1) * in.Tick}
		g.start = max(price/g.stepInUnits, 1)
		g.mid = g.start
		var resting []uint64
		for now := time.Duration(0); ; {
			s := step{op: opSweep}
			switch {
			case len(resting) > generatedResting:
				s.id, resting = resting[0], resting[1:]
			case len(resting) < generatedResting:
				s = g.quote()
				resting = append(resting, s.id)
			default:
				now += generatedGap
				if g.wander(); g.random.IntN(5) == 0 {
					s = g.order(orderflow.IOC, -3)
				} else {
					s = g.quote()
					resting = append(resting, s.id)
				}
			}
			s.time = now
			if err := emit(s); err != nil {
				return err
			}
		}
	}
	return &Flow{instruments: []Instrument{in}, read: read}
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
	side := book.Side(g.random.IntN(2))
	if g.lastID++; side == book.Buy {
		away = -away
	}
	return step{op: op, side: side, id: g.lastID, price: max(g.mid+away, 1) * g.stepInUnits,
		qty: (1 + g.random.Int64N(20)) * g.size}
}
