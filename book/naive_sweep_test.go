package book

import (
	"math"
	"slices"
)

// The naive market's sweeps. It searches all orders for the next one that a sweep means, so it
// would notice one that came to lie where the market has looked already.

// naivePieces says how many orders end at a time; 0: all.
type naivePieces struct {
	most   int
	sweeps []*naiveSweep
	busy   [passes]bool
	turn   int
	// working are the instruments with unfinished auctions, in the order of their turns.
	working []uint16
	// swept has the first order id behind the cancels on disconnect that have ended meanwhile.
	swept map[naiveAbsence]uint64
}

type naiveAbsence struct {
	session uint16
	spares  bool
}

type naiveSweep struct {
	means  func(*naiveOrder) bool
	saw    func(*naiveOrder) string
	answer func(Reason) // nil: nobody asked
	why    Reason
	last   uint64
	count  int64
	pass   int // from 1, 0: it waits for one
	of     naiveID
	epoch  uint32
	absent naiveAbsence
	// instrument is set if a phase has asked for it.
	instrument uint16
	only       uint16 // the instrument that the exchange has named
}

func (p *naivePieces) expiring(kind CommandKind) int {
	switch {
	case p.most == 0:
		return math.MaxInt
	case kind == Tick:
		return expireByTick
	}
	return expireByAny
}

// placesUsed tells whether a session's participant has as many open orders as there are places
// left.
func (n *naive) placesUsed(session uint16) bool {
	open := 0
	for _, o := range n.orders {
		if n.firm[o.Session] == n.firm[session] {
			open++
		}
	}
	return n.pieces.most > 0 && open >= n.maxOrders-len(n.orders)
}

func (n *naive) sweep(s *naiveSweep) {
	p := &n.pieces
	if s.epoch != 0 { // of a session that stays away
		open := slices.ContainsFunc(n.orders, func(o *naiveOrder) bool { return o.Session == s.of.session })
		if !open || slices.ContainsFunc(p.sweeps, func(w *naiveSweep) bool { return w.of == s.of && w.epoch == s.epoch }) {
			return
		}
	}
	s.last = n.lastOrder
	p.sweeps = append(p.sweeps, s)
	if k := slices.Index(p.busy[:], false); k >= 0 {
		n.join(k)
		n.endSome(k, p.most)
	}
}

// join has all that wait looked for by a pass.
func (n *naive) join(k int) {
	n.pieces.busy[k] = true
	for _, s := range n.pieces.sweeps {
		if s.pass == 0 {
			s.pass = k + 1
		}
	}
}

// endSome ends the next orders that a pass looks for.
func (n *naive) endSome(k, most int) {
	for ended := 0; most == 0 || ended < most; ended++ {
		var next *naiveOrder
		var by *naiveSweep
		for _, o := range n.all() {
			by = n.meant(o, k+1)
			if by != nil {
				next = o
				break
			}
		}
		if next == nil {
			n.endPass(k)
			return
		} else if n.allocated(next) {
			return
		}
		by.count++
		n.flow.saw(by.saw(next))
		n.takenOut(next, by.why)
	}
}

func (n *naive) endPass(k int) {
	p := &n.pieces
	done := slices.DeleteFunc(slices.Clone(p.sweeps), func(s *naiveSweep) bool { return s.pass != k+1 })
	p.sweeps = slices.DeleteFunc(p.sweeps, func(s *naiveSweep) bool { return s.pass == k+1 })
	p.busy[k] = false
	for _, s := range done {
		if s.why == SessionDisconnected && len(p.working) > 0 && n.work.on {
			if p.swept == nil {
				p.swept = map[naiveAbsence]uint64{}
			}
			p.swept[s.absent] = max(p.swept[s.absent], s.last+1)
		}
		if s.answer != nil {
			s.answer(NoReason)
		}
	}
	if slices.ContainsFunc(p.sweeps, func(s *naiveSweep) bool { return s.pass == 0 }) {
		n.join(k)
	}
}

// sweepOn is what a Tick does.
func (n *naive) sweepOn() {
	for range n.pieces.busy {
		n.pieces.turn = (n.pieces.turn + 1) % passes
		if n.pieces.busy[n.pieces.turn] {
			n.flow.saw("a sweep goes on")
			n.endSome(n.pieces.turn, n.pieces.most)
			break
		}
	}
	if working := n.pieces.working; len(working) > 0 {
		n.pieces.working = working[1:]
		n.workOn(working[0])
		n.changeDeferred(working[0])
		if l := &n.listings[working[0]]; l.work != "purging" {
			l.frozenFrom = 0
		}
		if len(n.pieces.working) == 0 {
			n.pieces.swept = nil
		}
	}
	n.matchingOn()
}

// atOnce does whole sweeps and auctions, in turn, as long as something is unfinished.
func (n *naive) atOnce(unfinished func() bool) {
	most := n.pieces.most
	n.pieces.most = 0
	for unfinished() {
		n.sweepOn()
	}
	n.pieces.most = most
}

// meant is the first sweep of a pass that means an order; of pass 0: of all.
func (n *naive) meant(o *naiveOrder, pass int) *naiveSweep {
	for _, s := range n.pieces.sweeps {
		if (pass == 0 || s.pass == pass) && o.id <= s.last && s.means(o) {
			return s
		}
	}
	return nil
}

func (n *naive) sweepOf(o *naiveOrder) *naiveSweep { return n.meant(o, 0) }

// ending is why an open order ends as soon as anything is asked of it.
func (n *naive) ending(o *naiveOrder) Reason {
	if o.Expire != 0 && o.Expire <= n.time {
		return Expired
	}
	if s := n.sweepOf(o); s != nil {
		s.count++
		return s.why
	}
	return NoReason
}

// lead is the order that an id leads to. If that is to end, it has ended.
func (n *naive) lead(session uint16, id ClientID) *naiveOrder {
	o := n.leads[naiveID{session, id}]
	if o != nil && !o.over && !n.allocated(o) {
		if why := n.ending(o); why != NoReason {
			n.flow.saw("asked of an order that was to end: " + why.String())
			n.takenOut(o, why)
		}
	}
	return o
}
