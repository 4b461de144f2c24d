package book

import (
	"cmp"
	"slices"

	"exchange/book/internal/levels"
	"exchange/book/internal/risk"
	"exchange/book/internal/state"
)

// MoneyDecimals is the unit of all values in limits: 1/10,000 of the currency, whatever the
// Decimals of the instrument.
const MoneyDecimals = risk.MoneyDecimals

// InstrumentLimits are an instrument's limits and corridors. A field that is 0 is not set. Widths
// are in basis points (100 are 1 %), up to 10,000, and times are at most a day.
type InstrumentLimits struct {
	// MaxQty is the largest order in the units of Decimals, and MaxValue in those of MoneyDecimals.
	MaxQty   int64 `record:"max_qty"`
	MaxValue int64 `record:"max_value"`
	// The collar lies around the reference price. Its width is the larger of the two.
	Collar      int64 `record:"collar"`
	CollarTicks int64 `record:"collar_ticks"`
	// The dynamic and the wide corridor lie around the reference price. The static one lies around
	// the day's last auction price, or else the previous close.
	DynamicCorridor int64 `record:"dynamic_corridor"`
	StaticCorridor  int64 `record:"static_corridor"`
	WideCorridor    int64 `record:"wide_corridor"`
	// CallSeconds is the length of a volatility call and of the call after a halt; 0:
	// DefaultCallSeconds. ExtensionSeconds is that of an extension; 0: the same. A call ends up to
	// RandomEndSeconds later, unless an operator ends it.
	CallSeconds      int64 `record:"call_seconds"`
	ExtensionSeconds int64 `record:"extension_seconds"`
	RandomEndSeconds int64 `record:"random_end_seconds"`
}

func (l *InstrumentLimits) valid() bool {
	return !hasNegative(l) && l.CollarTicks <= MaxFeedPrice &&
		max(l.Collar, l.DynamicCorridor, l.StaticCorridor, l.WideCorridor) <= risk.Whole &&
		max(l.CallSeconds, l.ExtensionSeconds, l.RandomEndSeconds) <= secondsOfDay
}

// hasNegative tells whether a field of a struct of int64s is below 0.
func hasNegative[T any](limits *T) bool {
	return slices.ContainsFunc(state.Words(limits), func(w uint64) bool { return int64(w) < 0 })
}

// InstrumentRules is the Record that replaces an instrument's calendar and all its limits. Open
// orders stay. Without a Calendar the instrument stays in its phase until an operator sets another.
type InstrumentRules struct {
	Name     string `record:"name"`
	Calendar string `record:"calendar"`
	InstrumentLimits
}

func (r InstrumentRules) check(m *Market) Preview {
	_, listed := m.ref.BySymbol(r.Name)
	switch _, known := m.findCalendar(r.Calendar); {
	case !listed:
		return Preview{Reason: NoSuchEntry}
	case !known && r.Calendar != "":
		return Preview{Reason: UnknownCalendar}
	case !r.valid():
		return Preview{Reason: LimitInvalid}
	}
	return Preview{}
}

func (r InstrumentRules) apply(m *Market) Reason {
	number, _ := m.ref.BySymbol(r.Name)
	v := m.venue.of[number]
	if v.calendar != r.Calendar {
		v.point = 0
	} else if v.InstrumentLimits == r.InstrumentLimits {
		return NoReason
	}
	v.calendar, v.InstrumentLimits, v.limited = r.Calendar, r.InstrumentLimits, r.InstrumentLimits != InstrumentLimits{}
	if v.static == 0 && m.ref.Entries[number].ReferencePrice == 0 {
		v.static = m.ref.LastPrice(number)
	}
	m.changed(OfInstrument, number, m.ref.Entries[number].Name)
	return NoReason
}

// InstrumentRules gives an instrument's calendar and limits.
func (m *Market) InstrumentRules(instrument uint16) InstrumentRules {
	v := m.venue.of[instrument]
	return InstrumentRules{m.ref.Entries[instrument].Name, v.calendar, v.InstrumentLimits}
}

// ParticipantRules is the Record that replaces all limits of a participant. Open orders stay.
type ParticipantRules struct {
	Name string `record:"name"`
	ParticipantLimits
}

func (r ParticipantRules) check(m *Market) Preview {
	if _, known := m.ref.ByName(r.Name); !known {
		return Preview{Reason: UnknownParticipant}
	} else if hasNegative(&r.ParticipantLimits) {
		return Preview{Reason: LimitInvalid}
	}
	return Preview{}
}

func (r ParticipantRules) apply(m *Market) Reason {
	number, _ := m.ref.ByName(r.Name)
	if a := &m.venue.accounts[number]; a.ParticipantLimits != r.ParticipantLimits {
		a.ParticipantLimits = r.ParticipantLimits
		m.changed(OfParticipant, number, r.Name)
	}
	return NoReason
}

// renewAccount clears the account of a number that goes to another participant.
func (m *Market) renewAccount(participant uint16) {
	m.endFunds(participant)
	m.venue.accounts[participant].accountState = accountState{}
	for _, v := range m.venue.of {
		if v.positions.Get(participant).Net != 0 {
			v.positions.Of(participant).Net = 0
		}
	}
}

// Exposure is a participant's limits, and what it has used of them.
type Exposure struct {
	ParticipantLimits
	OpenOrders, OpenValue, DayValue int64
}

// Exposure gives that of a participant.
func (m *Market) Exposure(participant uint16) Exposure {
	a := &m.venue.accounts[participant]
	return Exposure{a.ParticipantLimits, a.orders, a.open.Plus(0), a.traded.Plus(0)}
}

// Position is a participant's buys less its sells of the day as Net, and the quantity of its Open
// orders by Side. Both are in the units of the instrument's Decimals.
type Position risk.Position

// Position gives that of a participant in an instrument.
func (m *Market) Position(participant, instrument uint16) Position {
	return Position(m.venue.of[instrument].positions.Get(participant).Position)
}

// money converts a price times a quantity, both in an instrument's units.
func (m *Market) money(instrument uint16, value int64) int64 {
	if d := Decimals(m.ref.Entries[instrument].Decimals); d != 0 {
		return risk.Shift(value, MoneyDecimals-d.Value())
	}
	return value
}

// openValue is the value of an order in a ladder: at its limit, or else its stop price, or else
// the valuation.
func (m *Market) openValue(o *order) int64 {
	l := &m.ref.Instruments[o.Instrument]
	price := o.Price * l.Tick
	switch {
	case !(unpriced | 1<<MarketToLimit).has(o.typ()):
	case o.typ() == Budget:
		return m.money(o.Instrument, price*l.Lot)
	case price != 0:
	case m.orders.Level(o.Level).Ladder >= levels.AtMarket && !m.queued(o):
		price = m.venue.of[o.Instrument].valuation
	default:
		price = min(max(m.heldAt(o), 0), l.MaxPrice) * l.Tick // a trail may lead out of the range
	}
	return m.money(o.Instrument, price*int64(o.Open)*l.Lot)
}

// expose counts an order that has come into a ladder (sign 1), or is about to leave it (sign -1).
// Each change of an open order's price or quantity lies between two such calls.
func (m *Market) expose(o *order, sign int64) {
	participant, v := m.sessions.All[o.Session].Participant, m.venue.of[o.Instrument]
	a := &m.venue.accounts[participant]
	if a.funded {
		m.hold(o, m.heldAt(o), sign)
	}
	a.orders += sign
	a.open.Add(sign * m.openValue(o))
	h := v.positions.Of(participant)
	h.Open[o.Side&1] += sign * int64(o.Open) * m.ref.Instruments[o.Instrument].Lot
	h.Orders += int32(sign)
	if v.phase.IsCall() {
		v.changed = 1
	}
	switch {
	case forAuction(o.tif()):
		v.auctionOnly += int(sign)
	case o.conditions()&(PostOnly|PostOnlySlide|AllOrNone) == 0:
	case o.conditions()&AllOrNone == 0:
		v.postOnly += int(sign)
	default:
		v.allOrNone, h.AllOrNone = v.allOrNone+int(sign), h.AllOrNone+int32(sign)
	}
}

// lowerOpen is levels.Store.Lower, with the order's exposure.
func (m *Market) lowerOpen(slot, off uint32, fill bool) (seen uint32) {
	m.expose(m.order(slot), -1)
	seen = m.orders.Lower(slot, off, fill, m.counters.index)
	m.expose(m.order(slot), 1)
	return seen
}

// likelyPrice is the price in ticks at which a market order is valued: the reference price, or else
// the best known price of the other side; 0: there is neither.
func (m *Market) likelyPrice(instrument uint16, side Side) int64 {
	return cmp.Or(m.referencePrice(instrument), m.bestKnown(instrument, 1-side))
}

// proposal is an order as it would be after the command, in ticks and lots.
type proposal struct {
	levels.Kind
	price, stop, total, open int64
	// replaces is the slot of the order that is replaced; 0: the order is new.
	replaces uint32
}

// hasLimits tells whether limits or funds apply to a session's orders in an instrument.
func (m *Market) hasLimits(session, instrument uint16) bool {
	a := &m.venue.accounts[m.sessions.All[session].Participant]
	return m.venue.of[instrument].limited || a.limited() || a.funded
}

// changeFault is the first limit that an order would breach with new terms. A replacement
// that only lowers the quantity passes all limits.
func (m *Market) changeFault(slot uint32, price, stop, total int64) Reason {
	o := m.order(slot)
	if !m.hasLimits(o.Session, o.Instrument) || price == o.Price && total <= int64(o.Qty) && stop == m.present(slot).stop {
		return NoReason
	}
	return m.limitFault(&proposal{o.Kind, price, stop, total, total - int64(o.cum()), slot})
}

// changeRateFault counts a replacement against the rate, unless it only lowers the quantity.
func (m *Market) changeRateFault(o *order, total int64, sameTerms bool) Reason {
	if !m.hasRate(o.Session) || sameTerms && total < int64(o.Qty) {
		return NoReason
	}
	return m.rateFault(o.Session)
}

// limitFault is the first limit that an order would breach.
func (m *Market) limitFault(p *proposal) Reason {
	v, l, side := m.venue.of[p.Instrument], &m.ref.Instruments[p.Instrument], Side(p.Side)
	price := cmp.Or(p.price, min(max(p.stop, 0), l.MaxPrice))
	if price == 0 {
		price = m.likelyPrice(p.Instrument, side)
	}
	whole, open := price*p.total, price*p.open
	if OrderType(p.Type) == Budget {
		whole, open = price, price
	} else if v.Collar|v.CollarTicks != 0 && p.price != 0 {
		if collar := m.collarOf(p.Instrument, side); !collar.Has(p.price) {
			return m.outsideCollar(p.Instrument, side, collar)
		}
	}
	switch {
	case v.MaxQty != 0 && p.total*l.Lot > v.MaxQty:
		return m.breach(AboveMaxQty, v.MaxQty)
	case v.MaxValue != 0 && m.money(p.Instrument, whole*l.Tick*l.Lot) > v.MaxValue:
		return m.breach(AboveMaxValue, v.MaxValue)
	}
	if why := m.fundsFault(p); why != NoReason {
		return why
	}
	return m.accountFault(p, m.money(p.Instrument, open*l.Tick*l.Lot))
}

// accountFault is the first limit of its participant that an order of a value would breach.
func (m *Market) accountFault(p *proposal, value int64) Reason {
	participant := m.sessions.All[p.Session].Participant
	a := &m.venue.accounts[participant]
	if !a.limited() {
		return NoReason
	}
	moreValue, moreQty, moreOrders := value, p.open, int64(1)
	if o := m.order(p.replaces); p.replaces != 0 {
		moreValue, moreQty, moreOrders = value-m.openValue(o), p.open-int64(o.Open), 0
	} else if tif := TimeInForce(p.TIF); !waits(OrderType(p.Type), tif) && !m.collects(p.Instrument, tif) && !m.busy(p.Instrument) {
		moreValue, moreOrders = 0, 0 // it is never open
	}
	switch {
	case a.MaxOpenOrders != 0 && moreOrders > 0 && a.orders >= a.MaxOpenOrders:
		return m.breach(AboveMaxOpenOrders, a.MaxOpenOrders)
	case a.MaxOpenValue != 0 && moreValue > 0 && a.open.Plus(moreValue) > a.MaxOpenValue:
		return m.breach(AboveMaxOpenValue, a.MaxOpenValue)
	case a.MaxDayValue != 0 && a.traded.Plus(value) > a.MaxDayValue:
		return m.breach(AboveMaxDayValue, a.MaxDayValue)
	case a.MaxPosition != 0 && moreQty > 0 && m.positionWith(participant, p, moreQty) >
		risk.Shift(a.MaxPosition, Decimals(m.ref.Entries[p.Instrument].Decimals).Quantity()):
		return m.breach(AboveMaxPosition, a.MaxPosition)
	case a.MaxOrdersPerSecond != 0 && !m.bounded():
		return m.rateFault(p.Session)
	}
	return NoReason
}

// dayValueFault checks max_day_value again for an order that was queued: the orders before it have
// traded since it was accepted.
func (m *Market) dayValueFault(o *order) Reason {
	a, l := &m.venue.accounts[m.sessions.All[o.Session].Participant], &m.ref.Instruments[o.Instrument]
	if a.MaxDayValue == 0 {
		return NoReason
	}
	sum := o.Price
	if o.typ() != Budget {
		sum = cmp.Or(o.Price, m.likelyPrice(o.Instrument, o.side())) * int64(o.Open)
	}
	if a.traded.Plus(m.money(o.Instrument, sum*l.Tick*l.Lot)) > a.MaxDayValue {
		return m.breach(AboveMaxDayValue, a.MaxDayValue)
	}
	return NoReason
}

// hasRate reports whether a session's orders count against a rate before all other limits. Before
// IsolationBehaviour only those count that pass them.
func (m *Market) hasRate(session uint16) bool {
	return m.venue.accounts[m.sessions.All[session].Participant].MaxOrdersPerSecond != 0 && m.bounded()
}

// rateFault counts an order or a replacement, unless it is beyond its participant's rate.
func (m *Market) rateFault(session uint16) Reason {
	switch a := &m.venue.accounts[m.sessions.All[session].Participant]; {
	case a.second != m.counters.time/second:
		a.second, a.passed = m.counters.time/second, 1
	case a.passed >= a.MaxOrdersPerSecond:
		return m.breach(AboveMaxOrderRate, a.MaxOrdersPerSecond)
	default:
		a.passed++
	}
	return NoReason
}

// positionWith is how long a buyer would be, or how short a seller, if the side's open orders and
// so many lots more were filled.
func (m *Market) positionWith(participant uint16, p *proposal, lots int64) int64 {
	is := m.venue.of[p.Instrument].positions.Get(participant)
	if Side(p.Side) == Sell {
		is.Net = -is.Net
	}
	return is.Net + is.Open[p.Side] + lots*m.ref.Instruments[p.Instrument].Lot
}

// breach notes the value of a limit for the event that has the reason.
func (m *Market) breach(why Reason, limit int64) Reason {
	m.venue.breached = limit
	return why
}

// IsLimit tells whether a reason is the breach of a limit, whose value Event.Limit gives.
func (r Reason) IsLimit() bool { return r >= OutsideCollar && r <= AboveMaxOrderRate }

// because gives an event its reason, with the value of the limit if one was breached.
func (m *Market) because(e *Event, why Reason) { e.setReason(why, m.venue.breached) }

// LimitDecimals is how many decimals Event.Limit has for a reason, in an instrument.
func (r Reason) LimitDecimals(d Decimals) int {
	switch r {
	case OutsideCollar:
		return d.Price()
	case AboveMaxQty:
		return d.Quantity()
	case AboveMaxValue, AboveMaxOpenValue, AboveMaxDayValue:
		return MoneyDecimals
	}
	return 0
}
