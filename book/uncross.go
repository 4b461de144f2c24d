package book

import (
	"slices"

	"exchange/book/internal/auction"
	"exchange/book/internal/levels"
)

// One command fixes an auction's price and volume, and with them each fill. The rest is done in
// pieces, as a sweep is (cancel_batches.go), so that other instruments need not wait:
//
//  1. filling: the first buy and the first sell trade, until the volume is done. Uncrossed follows.
//  2. releasing: market orders are cancelled, and market-to-limit orders get the auction price.
//  3. clearing: a sweep cancels what is left of the on-open and on-close orders.
//  4. The next phase begins. Continuous trading tries the all-or-none orders, then the stops. A
//     close ends the day orders.
//
// Meanwhile the instrument is frozen: it takes no order and no replacement. During step 1 nothing
// ends or changes an order that may get a fill.

// step is what an instrument has left to do.
type step uint8

const (
	noStep step = iota
	// joining: the on-close orders join the closing call. The instrument is not frozen.
	joining
	filling
	releasing
	clearing
	steps
)

func (v *tradingDay) frozen() bool { return v.step >= filling }

// allocated reports whether an open order may get a fill of an auction whose price is fixed.
func (ve *venue) allocated(orders *openOrders, slot uint32) bool {
	o := orders.order(slot)
	v := ve.of[o.Instrument]
	if v.step != filling {
		return false
	}
	pair := orders.Level(o.Level).Ladder &^ 1
	return pair == levels.AtMarket || pair == levels.InBook && o.crosses(v.fixed.Price)
}

// uncross fixes the result of a call.
func (m *Market) uncross(number uint16, result auction.Result) {
	v := m.venue.of[number]
	v.fixed, v.left, v.endsAt, v.extended = result, result.Volume, 0, 0
	m.beginStep(number, filling)
}

// beginStep does the first piece, which is all of it in a small book.
func (m *Market) beginStep(number uint16, s step) {
	if m.venue.of[number].step = s; !m.stepOn(number) {
		m.venue.working = append(m.venue.working, number)
	}
}

// auctionsOn does a piece for the instrument whose turn it is.
func (m *Market) auctionsOn() {
	t := &m.venue
	if len(t.working) == 0 {
		return
	}
	number := m.ref.Current(t.working[0])
	if t.working = slices.Delete(t.working, 0, 1); !m.stepOn(number) {
		t.working = append(t.working, number)
	} else {
		m.changeDeferred(number)
	}
}

// finishStep does all that an instrument has left to do, for a command that cannot come between.
func (m *Market) finishStep(v *tradingDay) {
	for v.step != noStep {
		m.atOnce(m.sweepOn)
	}
}

// stepOn does a piece, and reports whether it was the last one.
func (m *Market) stepOn(number uint16) (done bool) {
	v := m.venue.of[number]
	for left := m.sweeps.piece; left > 0 && v.step != noStep; {
		switch v.step {
		case joining:
			if slot := m.orders.firstHeld(number, levels.ForClose); slot == 0 {
				v.step = noStep
			} else {
				m.release(slot, m.order(slot).Price)
				left -= m.sweeps.end
			}
		case filling:
			if len(m.out) >= m.parts.from {
				m.packEvents()
			}
			if v.left > 0 {
				m.fillPair(number)
				left -= m.sweeps.end
			}
			if v.left == 0 {
				m.endFills(number)
			}
		case releasing:
			m.releaseNext(number)
			left -= m.sweeps.end
		case clearing:
			if m.sweeps.clears(number) {
				return false
			}
			m.beginNextPhase(number)
		}
	}
	return v.step == noStep
}

// fillPair trades the first order of each side: market orders, then the book in its order.
func (m *Market) fillPair(number uint16) {
	v, ladders := m.venue.of[number], m.orders.Of(number)
	var pair [2]uint32
	for side := range pair {
		if pair[side] = m.orders.First(&ladders[levels.AtMarket+side]); pair[side] == 0 {
			pair[side] = m.orders.First(&ladders[side])
		}
	}
	buy, sell := m.order(pair[Buy]), m.order(pair[Sell])
	qty := uint32(min(int64(min(buy.Open, sell.Open)), v.left))
	if qty == 0 {
		panic("book: invariant violated: an auction has fewer orders than its volume needs")
	}
	v.left -= int64(qty)
	m.countTrade(buy, sell, v.fixed.Price, qty, v.cross())
	m.ref.Instruments[number].Traded(v.fixed.Price, qty)
	m.fillInAuction(pair[Buy], qty)
	m.fillInAuction(pair[Sell], qty)
}

// fillInAuction fills an order where it stands. The feed takes off only what it shows.
func (m *Market) fillInAuction(slot, qty uint32) {
	o := m.order(slot)
	v, shown := m.venue.of[o.Instrument], uint32(0)
	spent := &v.spent[o.Side]
	if m.orders.visible(slot) && *spent == 0 {
		if shown = min(qty, m.orders.Slice(slot)); shown == m.orders.Slice(slot) {
			*spent = 1
		}
	}
	if o.Notional += v.fixed.Price * int64(qty); qty == o.Open {
		m.withdraw(slot)
		o.Open, *spent = 0, 0
	} else {
		m.lowerOpen(slot, qty, *spent == 0)
	}
	e := m.about(Filled, slot)
	e.Code = v.cross()
	m.addTrade(e, m.counters.match, v.fixed.Price, qty, o.side() == Buy)
	if shown != 0 {
		if m.onFeed(e, feedExecutedAtPrice); shown != qty {
			e.Shown = int64(shown)
		}
	}
	if m.send(e, o.Session); o.Open == 0 {
		m.forget(slot, NoReason)
	}
}

// peakSpent reports whether an order is an iceberg whose next peak the feed gets only in endFills.
func (ve *venue) peakSpent(orders *openOrders, slot uint32) bool {
	o := orders.order(slot)
	return ve.of[o.Instrument].spent[o.Side] != 0 && slot == orders.First(&orders.Of(o.Instrument)[o.Side])
}

// endFills publishes the auction's whole volume, and the new peak of an iceberg.
func (m *Market) endFills(number uint16) {
	v := m.venue.of[number]
	m.counters.match++
	m.auctionEvent(Uncrossed, feedCross, number, v.fixed).Match = m.counters.match
	v.step = releasing
	for side := range v.spent {
		if v.spent[side] != 0 {
			v.spent[side] = 0
			ladder := &m.orders.Of(number)[side]
			m.refresh(m.orders.First(ladder))
			m.orders.Level(ladder.Best).Stamp = m.counters.index
		}
	}
	if v.fixed.Price != 0 {
		v.static = v.fixed.Price * m.ref.Instruments[number].Tick
		m.trail(number, v.fixed.Price)
	}
}

// releaseNext ends the next market order of the call. Behind the last one, clearing begins.
func (m *Market) releaseNext(number uint16) {
	v, slot := m.venue.of[number], m.orders.firstHeld(number, levels.AtMarket)
	switch o := m.order(slot); {
	case slot != 0 && o.typ() == MarketToLimit && v.fixed.Price != 0 && !forAuction(o.tif()):
		m.release(slot, v.fixed.Price)
	case slot != 0:
		m.end(slot, AuctionEnded, nil)
	default:
		s := sweep{whose: ofAuction, instrument: number, why: AuctionEnded}
		if v.step = clearing; v.next == PhaseClosed {
			s.whose = ofClose
		}
		if v.auctionOnly > 0 {
			m.sweep(s)
		}
	}
}

// clears reports whether the sweep of an instrument's auction is still under way.
func (t *sweeps) clears(number uint16) bool {
	for i := range t.asked {
		if s := &t.asked[i]; s.whose >= ofAuction && s.instrument == number {
			return true
		}
	}
	return false
}

// beginNextPhase ends the freeze. After a halt during the fills, another call comes first.
func (m *Market) beginNextPhase(number uint16) {
	v := m.venue.of[number]
	v.step, v.fixed, v.indicated, v.indicatedAt, v.changed = noStep, auction.Result{}, auction.Result{}, 0, 0
	if v.next == PhaseContinuous && !m.live(number) {
		m.beginCall(number, PhaseIntradayCall, max(m.counters.time, 1))
		return
	}
	if m.enterPhase(number, v.next); v.phase == PhaseClosed {
		if m.orders.hasOrders(number) {
			m.sweep(sweep{whose: ofDay, instrument: number, why: DayEnded})
		}
		return
	}
	switch last, tick := m.ref.LastPrice(number), m.ref.Instruments[number].Tick; {
	case last == 0:
	case m.rules.bounded():
		v.backlog.prices = 0 // those from before the call are out of date
		m.notePrice(number, last, false)
	default:
		m.elect(number, levels.Stopped+uint8(Buy), last/tick)
		m.elect(number, levels.Stopped+uint8(Sell), (last+tick-1)/tick)
	}
	m.retry(number, Buy)
	m.retry(number, Sell)
	m.followUp()
}
