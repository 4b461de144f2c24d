package book

import (
	"cmp"
	"math"
	"slices"
)

// The naive market is a simple model with which tests compare the real market. This file has its
// bulk cancels (sweeps), which cancel many orders in batches. The real market scans its orders
// once, and could miss an order that moves to a place that was already scanned. The naive market
// searches all orders again for each cancel, so the comparison would reveal that bug.

// naivePieces is the state of the work that is done in batches. The field most is the number of
// orders in one batch, or 0 for no limit.
type naivePieces struct {
	most   int
	sweeps []*naiveSweep
	busy   [passes]bool
	turn   int
	// The field working lists the instruments with an unfinished auction or change of phase. The
	// first instrument gets the next batch.
	working []uint16
	// The field swept records the cancels on disconnect that have finished while an auction or a
	// change of phase was in progress. Each value is the next order id at the time when that cancel
	// began. An auction need not wait for a repetition of such a cancel, if that value is at least
	// naiveListing.frozenFrom.
	swept map[naiveAbsence]uint64
}

type naiveAbsence struct {
	session uint16
	spares  bool
}

type naiveSweep struct {
	means  func(*naiveOrder) bool
	saw    func(*naiveOrder) string
	answer func(Reason) // nil if this bulk cancel needs no answer
	why    Reason
	last   uint64
	count  int64
	pass   int // the scan that serves this bulk cancel, counted from 1; 0 while it waits for a scan
	of     naiveID
	epoch  uint32
	absent naiveAbsence
	// The field instrument is set if a change of phase has started this bulk cancel.
	instrument uint16
	only       uint16 // the instrument of a mass cancel by the exchange, or 0
	ofOneFirm  bool
	ofCustomer bool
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

// placesUsed reports whether a session's participant has used up its share of open orders. That is
// so if it has at least as many open orders as the market still has room for. Without batches
// (n.pieces.most is 0), there is no such limit.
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
	if s.epoch != 0 { // this is a cancel on disconnect
		open := slices.ContainsFunc(n.orders, func(o *naiveOrder) bool { return o.Session == s.of.session })
		if !open || slices.ContainsFunc(p.sweeps, func(w *naiveSweep) bool { return w.of == s.of && w.epoch == s.epoch }) {
			return
		}
	}
	s.last = n.lastOrder
	if s.ofOneFirm && n.fromVersion16 {
		n.endAtOnce(s)
		return
	}
	p.sweeps = append(p.sweeps, s)
	if k := slices.Index(p.busy[:], false); k >= 0 {
		n.join(k)
		n.endSome(k, p.most)
	}
}

// endAtOnce does a bulk cancel of one firm's orders in one batch. order_sweep_flow_test.go compares
// smaller batches with one batch.
func (n *naive) endAtOnce(s *naiveSweep) {
	orders := slices.DeleteFunc(n.all(), func(o *naiveOrder) bool { return !s.means(o) })
	slices.SortFunc(orders, func(a, b *naiveOrder) int {
		if s.ofCustomer && a.Session == b.Session {
			return cmp.Compare(a.id, b.id)
		}
		return cmp.Or(cmp.Compare(a.Session, b.Session), cmp.Compare(a.Instrument, b.Instrument), cmp.Compare(a.Side, b.Side),
			cmp.Compare(a.id, b.id))
	})
	for _, o := range orders {
		s.count++
		n.flow.saw(s.saw(o))
		n.takenOut(o, s.why)
	}
	if s.answer != nil {
		s.answer(NoReason)
	}
}

// join starts scan k of the open orders, and assigns to it all bulk cancels (sweeps) that are
// waiting for a scan.
func (n *naive) join(k int) {
	n.pieces.busy[k] = true
	for _, s := range n.pieces.sweeps {
		if s.pass == 0 {
			s.pass = k + 1
		}
	}
}

// endSome cancels the next orders that are selected by the bulk cancels (sweeps) of scan number k.
// The second argument limits their number, and 0 means no limit.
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

// sweepOn does one Tick's batch of the unfinished bulk cancels, auctions and matching.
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

// atOnce works on bulk cancels and auctions without a limit on the batch size, as long as the
// callback returns true.
func (n *naive) atOnce(unfinished func() bool) {
	most := n.pieces.most
	n.pieces.most = 0
	for unfinished() {
		n.sweepOn()
	}
	n.pieces.most = most
}

// meant returns the first bulk cancel (sweep) in progress that selects an order, or nil. Several
// scans of the orders can run at once, and each serves some of the sweeps. Unless the argument pass
// is 0, only the sweeps of that scan are searched.
func (n *naive) meant(o *naiveOrder, pass int) *naiveSweep {
	for _, s := range n.pieces.sweeps {
		if (pass == 0 || s.pass == pass) && o.id <= s.last && s.means(o) {
			return s
		}
	}
	return nil
}

func (n *naive) sweepOf(o *naiveOrder) *naiveSweep { return n.meant(o, 0) }

// ending returns the reason why an open order is due to be cancelled: it has expired, or a bulk
// cancel in progress selects it. In the second case, ending adds the order to that cancel's count.
// It returns NoReason if the order is not due.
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

// lead returns the order that a client order id identifies. If that order is due to be cancelled,
// the method cancels it first, unless it may still get a fill from an auction.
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
