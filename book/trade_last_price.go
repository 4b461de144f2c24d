package book

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sort"

	"exchange/book/internal/levels"
	"exchange/book/internal/refdata"
	"exchange/book/internal/state"
	"exchange/book/internal/trades"
)

// The last price is that of the latest trade that stands. From IsolationBehaviour on:
//
//  1. A correction stands in the place of the trade that it corrects (trades.Store.Standing).
//  2. After a cancel or a correction, trailing stops go where the trades that stand lead them.
//  3. A new reference price ends the last price until the next trade (refdata.SetPrice).
//  4. An instrument that is listed again has no past (addInstrument).

// lastInTicks returns the last price; 0: there is none, or it is off the tick.
func (ref *catalog) lastInTicks(number uint16) int64 {
	if ref.PriceIsSet(number) {
		return 0
	}
	return ref.Instruments[number].Day.Last
}

// hasPast reports whether an instrument has a last price or statistics.
func (ref *catalog) hasPast(number uint16) bool {
	return ref.InUnits(number) != refdata.Statistics{} || ref.Entries[number].Set.Given
}

// followReferencePrice lets an instrument's changed reference price take the place of its last
// price. If the reference price was removed, the last price holds again.
func (ve *venue) followReferencePrice(ref *catalog, number uint16, lastMatch uint64) {
	v, e := ve.of[number], &ref.Entries[number]
	if e.ReferencePrice != 0 {
		e.Set, v.static = refdata.SetPrice{Given: true, Match: lastMatch, Trades: ref.InUnits(number).Trades}, 0
	} else {
		e.Set = (refdata.SetPrice{})
		if v.static == 0 {
			v.static = ref.LastPrice(number)
		}
	}
	if v.phase.IsCall() {
		v.changed = 1
	}
}

// recountPrices gives an instrument's statistics the prices of the trades that stand.
func (ve *venue) recountPrices(ref *catalog, instrument uint16) {
	d, p := &ref.Instruments[instrument].Day, ve.trades.PricesOf(instrument)
	d.Open, d.High, d.Low, d.Last, d.LastQty = p.Open, p.High, p.Low, p.Last, p.LastQty
	ve.recountRevisions(ref, instrument)
}

// anchor says that a trailing stop has followed the trades after the match number since. No trade
// cancel takes it back behind the stop price floor.
type anchor struct {
	since uint64
	floor int64
}

// noFloor is the floor of a trailing stop that has started from the last price.
const noFloor = math.MinInt64

// anchors has those of the open trailing stops, by their ids.
type anchors map[uint64]anchor

// set anchors an order, if it is a trailing stop.
func (all anchors) set(o *order, floor int64, lastMatch uint64) {
	if trailing.has(o.typ()) {
		all[o.ID] = anchor{lastMatch, floor}
	}
}

func (all anchors) code(c *state.Codec, orders int) {
	ids := slices.Sorted(maps.Keys(all))
	for i := range state.Each[uint32](c, len(ids), orders, "trailing stops") {
		id := state.Element(c, &ids, i-1)
		a := all[*id]
		c.Values(id, &a.since, &a.floor)
		if c.Reading {
			all[*id] = a
		}
	}
}

// anchorWaiting anchors the trailing stops that wait when IsolationBehaviour comes into force.
func (m *Market) anchorWaiting() {
	for i := range m.trails {
		for _, slot := range m.trails[i].oldest {
			for ; slot != 0; slot = m.orders.Terms(slot).Newer {
				m.anchors.set(m.order(slot), m.orders.Terms(slot).Stop, m.counters.match)
			}
		}
	}
}

// priceHistory has the prices of an instrument's kept trades that stand, oldest first.
type priceHistory struct {
	points []pricePoint
	// older sums up the trades before them. Its Last is never 0 if the instrument has any price.
	older     trades.Prices
	set       refdata.SetPrice
	reference int64
}

// pricePoint is a trade. furthest has, by the side of a stop, the price that is furthest from it
// among this trade and the later ones.
type pricePoint struct {
	match    uint64
	price    int64
	furthest [2]int64
}

func (ve *venue) historyOf(ref *catalog, number uint16) *priceHistory {
	s := &ve.trades
	h := &priceHistory{older: s.Older[number], set: ref.Entries[number].Set, reference: ref.nearestTick(number, 0)}
	if ref.Instruments[number].Day.Trades == 0 { // Older may be of another day
		h.older = trades.Prices{Last: ref.Instruments[number].Day.Last}
	}
	for i := range s.Len() {
		if t := s.At(i); t.Instrument == number && t.Match > h.older.Through {
			if price, qty := s.Standing(t); qty != 0 {
				h.points = append(h.points, pricePoint{t.Match, price, [2]int64{price, price}})
			}
		}
	}
	for i := len(h.points) - 2; i >= 0; i-- {
		p, later := &h.points[i], h.points[i+1].furthest
		p.furthest = [2]int64{Buy: min(p.price, later[Buy]), Sell: max(p.price, later[Sell])}
	}
	return h
}

// stopOf returns the stop price to which the trades that stand lead a trailing stop.
func (h *priceHistory) stopOf(side Side, t *levels.Terms, a anchor) int64 {
	next := sort.Search(len(h.points), func(i int) bool { return h.points[i].match > a.since })
	stop := a.floor
	follow := func(to int64) {
		if stop == noFloor {
			stop = to
		}
		stop = nearer(side, stop, to)
	}
	switch last := h.lastAt(next, a.since); {
	case h.older.Through > a.since && h.older.Open != 0:
		// Only the range of the older trades is known, and it may have begun before the stop did.
		furthest := trailFrom(side, [...]int64{Buy: h.older.Low, Sell: h.older.High}[side], t.Trail)
		follow(nearer(1-side, furthest, t.Stop))
	case stop == noFloor && last != 0:
		follow(trailFrom(side, last, t.Trail))
	}
	if next < len(h.points) {
		follow(trailFrom(side, h.points[next].furthest[side], t.Trail))
	}
	if stop == noFloor {
		return t.Stop
	}
	return stop
}

// lastAt returns the last price, or else the reference price, after a match number. So many points
// are not later than that.
func (h *priceHistory) lastAt(points int, match uint64) int64 {
	last, at := h.older.Last, h.older.Through
	if points > 0 {
		last, at = h.points[points-1].price, h.points[points-1].match
	}
	if h.set.Given && at <= h.set.Match && h.set.Match <= match {
		last = 0
	}
	return cmp.Or(last, h.reference)
}

// retrail puts an instrument's trailing stops where the trades that stand lead them, oldest first.
// A buy that then lacks cover is cancelled. It reads all kept trades.
func (m *Market) retrail(number uint16) {
	if m.trails[number].all == 0 {
		return
	}
	history, slots := m.venue.historyOf(&m.ref, number), m.matching.moving[:0]
	for _, slot := range m.trails[number].oldest {
		for ; slot != 0; slot = m.orders.Terms(slot).Newer {
			slots = append(slots, slot)
		}
	}
	slices.SortFunc(slots, m.orders.OlderFirst)
	m.matching.moving = slots
	for _, slot := range slots {
		o, t := m.order(slot), m.orders.Terms(slot)
		stop := history.stopOf(o.side(), t, m.anchors[o.ID])
		if stop == t.Stop || m.sweepOf(slot, 0) != nil {
			continue
		}
		rise := stop - t.Stop // of the price at which the order holds its cover
		if o.typ() == TrailingStopLimit {
			rise = trailedLimit(&m.ref, o, rise) - o.Price
		}
		if o.side() == Buy && rise > 0 && m.accountOf(o.Session).funded && !m.canPay(o, rise*int64(o.Open), 1) {
			m.end(slot, InsufficientFunds, nil)
		} else {
			m.moveStop(slot, trailFrom(1-o.side(), stop, t.Trail))
		}
	}
}
