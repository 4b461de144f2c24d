package book

import (
	"cmp"
	"math"

	"exchange/book/internal/levels"
	"exchange/internal/planted"
)

// Prices are kept in ticks and quantities in lots. So a new tick or lot is a revision of the
// instrument under a new number, and all that names the old number keeps its meaning:
//
//  1. The revision is made when the instrument has no orders, or else as the next day begins.
//  2. Then each order that lives on moves to the new number, in the order of its book. An order
//     that the new tick and lot cannot express exactly is cancelled (refit).
//  3. A command that names an old number is converted in the same way, or refused (followRevision).

// revise lists an instrument under a new number.
func (m *Market) revise(old uint16, tick, lot int64) uint16 {
	m.finishStep(m.venue.of[old])
	m.addBook()
	m.venue.of[len(m.venue.of)-1] = m.venue.of[old]
	return m.ref.Revise(old, tick, lot)
}

// revisePending brings the pending ticks and lots into force.
func (m *Market) revisePending() {
	for number := 1; number < len(m.ref.Instruments); number++ {
		if e := m.ref.Entries[number]; e.PendingTick != 0 {
			m.changed(OfInstrument, m.revise(uint16(number), e.PendingTick, e.PendingLot), e.Name)
		}
	}
}

// conversion converts ticks and lots to those of another revision. why is the first fault.
type conversion struct {
	from, to Instrument
	why      Reason
}

func (v *conversion) convert(from, to int64, inexact, outOfRange Reason, values ...*int64) {
	for _, p := range values {
		switch {
		case *p < 0 || *p > math.MaxInt64/from:
			v.why = cmp.Or(v.why, outOfRange)
		case *p*from%to != 0:
			v.why = cmp.Or(v.why, inexact)
		default:
			*p = *p * from / to
		}
	}
}

func (v *conversion) prices(values ...*int64) {
	v.convert(v.from.Tick, v.to.Tick, PriceOffTick, PriceOutOfRange, values...)
}

func (v *conversion) quantities(values ...*int64) {
	v.convert(v.from.Lot, v.to.Lot, QuantityOffLot, QuantityOutOfRange, values...)
}

// sum converts a price times a quantity.
func (v *conversion) sum(value *int64) {
	v.convert(v.from.Tick*v.from.Lot, v.to.Tick*v.to.Lot, BudgetInexact, BudgetOutOfRange, value)
}

// followRevision puts a copy in the place of a command that names an old revision. An order that
// cannot be converted keeps the old number, so that its rejection shows what the client sent.
func (m *Market) followRevision() {
	current := m.ref.Current(m.cmd.Instrument)
	if current == m.cmd.Instrument || m.cmd.Kind == Enter && m.cmd.Reason != NoReason {
		return
	}
	c, v := &m.revised, conversion{from: m.Instrument(m.cmd.Instrument), to: m.Instrument(current)}
	*c = *m.cmd
	c.Instrument = current
	if c.Kind == Enter || c.Kind == Replace && c.Protocol != OUCH && !c.Says(AnyInstrument) {
		if c.Type == Budget {
			v.sum(&c.Price)
		} else {
			v.prices(&c.Price)
		}
		v.prices(&c.StopPrice, &c.Trail)
		v.quantities(&c.Qty, &c.MinQty, &c.Display)
	}
	if planted.Bug("an order keeps the ticks of an old revision") {
		c.Price = m.cmd.Price
	}
	if v.why != NoReason {
		*c = *m.cmd
		c.Reason = cmp.Or(c.Reason, v.why)
	}
	m.cmd = c
}

// refitted is an open order in the ticks and lots of another revision.
type refitted struct {
	levels.Core
	terms   levels.Terms
	details Details
}

// refitted converts an order: its prices and quantities, and those of its fills. false: it does not
// fit.
func (m *Market) refitted(slot uint32, tick, lot int64) (r refitted, fits bool) {
	o := m.order(slot)
	r.Core = o.Core
	if o.Marks&levels.HasTerms != 0 {
		r.terms, r.details = *m.orders.Terms(slot), m.details.ofOrder(&m.orders, slot)
	}
	v, t, d := conversion{from: m.Instrument(o.Instrument), to: Instrument{Tick: tick, Lot: lot}}, &r.terms, &r.details
	qty, open, display, shown := int64(r.Qty), int64(r.Open), int64(t.Display), int64(t.Shown)
	v.prices(&r.Price, &t.Stop, &t.Trail, &d.Trail)
	v.quantities(&qty, &open, &display, &shown, &d.MinQty, &d.Display)
	v.sum(&r.Notional)
	r.Qty, r.Open, t.Display, t.Shown = uint32(qty), uint32(open), uint32(display), uint32(shown)
	fits = v.why == NoReason && qty <= m.limits.MaxQty || planted.Bug("orders that do not fit are kept")
	// A request cannot repeat prices that are off the new tick.
	v.prices(&t.ToldStop, &t.ToldPrice)
	if v.why != NoReason {
		t.ToldStop, t.ToldPrice = t.Stop, r.Price
	}
	return r, fits
}

// refit moves an order to its instrument's new number; false: it does not fit, or there is no room
// for its price. The new day's feed has not listed the order yet.
func (m *Market) refit(slot uint32) bool {
	o := m.order(slot)
	current := m.ref.Current(o.Instrument)
	r, fits := m.refitted(slot, m.ref.Instruments[current].Tick, m.ref.Instruments[current].Lot)
	ladder := m.orders.Level(o.Level).Ladder
	price := levels.PriceIn(ladder, r.Price, r.terms.Stop)
	if !fits || !m.orders.HasRoom() && m.orders.LevelAt(current, ladder, price) == 0 {
		return false
	}
	m.withdraw(slot)
	o.Core, o.Instrument = r.Core, current
	if o.Marks&levels.HasTerms != 0 {
		r.terms.Details = m.details.number(&r.details, nil)
		*m.orders.Terms(slot) = r.terms
	}
	m.place(slot, ladder, price)
	if levels.IsStopped(ladder) && trailing.has(o.typ()) {
		m.startTrailing(slot)
	}
	return true
}

// hasMisfits reports whether orders are left under a retired number.
func (orders *openOrders) hasMisfits(ref *catalog) bool {
	for number := 1; ref.Revised && number < len(ref.Instruments); number++ {
		if ref.Instruments[number].Retired && orders.hasOrders(uint16(number)) {
			return true
		}
	}
	return false
}

// dropMisfit cancels an order that refit has left. The feed does not know it.
func (m *Market) dropMisfit(slot uint32) {
	in, why := m.Instrument(m.Current(m.order(slot).Instrument)), NoLongerFits
	if _, fits := m.refitted(slot, in.Tick, in.Lot); fits {
		why = BookFull
	}
	m.withdraw(slot)
	m.drop(slot, why)
}

// misfits counts the orders that outlive the day, and do not fit the record's tick and lot.
func (r InstrumentChange) misfits(m *Market) (count int) {
	ladders := m.orders.Of(r.listed(m))
	for k := range ladders {
		for slot := m.orders.First(&ladders[k]); slot != 0; slot = m.orders.After(slot) {
			if _, fits := m.refitted(slot, r.Tick, r.Lot); !fits && !m.order(slot).endsWithDay() {
				count++
			}
		}
	}
	return count
}
