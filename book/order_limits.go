package book

import (
	"cmp"
	"slices"

	"exchange/book/internal/levels"
	"exchange/book/internal/risk"
	"exchange/book/internal/state"
	"exchange/internal/planted"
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

// hasNegative reports whether a field of a struct of int64s is below 0.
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
	switch _, known := m.venue.findCalendar(r.Calendar); {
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
		v.point, v.origin = 0, fromCalendar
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

// InstrumentRules returns an instrument's calendar and limits.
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
	if a := &m.ledger.accounts[number]; a.ParticipantLimits != r.ParticipantLimits {
		a.ParticipantLimits = r.ParticipantLimits
		m.changed(OfParticipant, number, r.Name)
	}
	return NoReason
}

// renewAccount clears the account of a number that goes to another participant.
func (m *Market) renewAccount(participant uint16) {
	m.endFunds(participant)
	m.ledger.rows.forget(participant)
	m.ledger.accounts[participant].accountState = accountState{}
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

// Exposure returns that of a participant.
func (m *Market) Exposure(participant uint16) Exposure {
	a := &m.ledger.accounts[participant]
	return Exposure{a.ParticipantLimits, a.orders, a.open.Plus(0), a.traded.Plus(0)}
}

// Position is a participant's buys less its sells of the day as Net, and the quantity of its Open
// orders by Side. Both are in the units of the instrument's Decimals.
type Position risk.Position

// Position returns that of a participant in an instrument.
func (m *Market) Position(participant, instrument uint16) Position {
	return Position(m.venue.of[instrument].positions.Get(participant).Position)
}

// openValue returns the value of an order in a ladder: at its limit, or else its stop price, or
// else the valuation.
func (m *Market) openValue(o *order) int64 {
	l := &m.ref.Instruments[o.Instrument]
	price := o.Price * l.Tick
	switch {
	case !(unpriced | 1<<MarketToLimit).has(o.typ()):
	case o.typ() == Budget:
		return m.ref.decimals(o.Instrument).money(price * l.Lot)
	case price != 0:
	case m.orders.Level(o.Level).Ladder >= levels.AtMarket && !m.orders.queued(o):
		price = m.venue.of[o.Instrument].valuation
	default:
		price = min(max(m.matching.heldAt(&m.orders, o), 0), l.MaxPrice) * l.Tick // a trail may lead out of the range
	}
	return m.ref.decimals(o.Instrument).money(max(price, m.orders.valued(o)) * int64(o.Open) * l.Lot)
}

// expose counts an order that has come into a ladder (sign 1), or is about to leave it (sign -1).
// Each change of an open order's price or quantity lies between two such calls.
func (m *Market) expose(o *order, sign int64) {
	l := &m.ref.Instruments[o.Instrument]
	open := int64(o.Open) * l.Lot
	value := o.Price * l.Tick * open
	// For other orders openValue gives the same.
	if o.typ() != Limit || m.orders.valued(o) != 0 || m.ref.decimals(o.Instrument) != 0 {
		value = m.openValue(o)
	}
	participant, v := m.sessions.All[o.Session].Participant, m.venue.of[o.Instrument]
	a := &m.ledger.accounts[participant]
	a.countOpen(value, sign)
	h := v.positions.Of(participant)
	h.Open[o.Side&1] += sign * open
	h.Orders += int32(sign)
	if stops.has(o.typ()) {
		h.Stops += int32(sign)
	}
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
	if a.funded {
		a.hold(m.product(o.Instrument), o, m.matching.heldAt(&m.orders, o), sign)
	}
}

// lowerOpen is levels.Store.Lower, with the order's exposure.
func (m *Market) lowerOpen(slot, off uint32, fill bool) (seen uint32) {
	m.expose(m.order(slot), -1)
	seen = m.orders.Lower(slot, off, fill, m.counters.index)
	m.expose(m.order(slot), 1)
	return seen
}

// likelyPrice returns the price in ticks at which a market order is valued: the reference price, or
// else the best known price of the other side; 0: there is neither.
func (m *Market) likelyPrice(instrument uint16, side Side) int64 {
	return cmp.Or(m.ref.referencePrice(instrument), m.bestKnown(instrument, 1-side))
}

// proposal is an order as it would be after the command, in ticks and lots.
type proposal struct {
	levels.Kind
	price, stop, total, open int64
	// replaces is the slot of the order that is replaced; 0: the order is new.
	replaces uint32
}

// ownPrice returns the order's limit, or else its stop price; 0: it has neither.
func (p *proposal) ownPrice(ref *catalog) int64 {
	return cmp.Or(p.price, min(max(p.stop, 0), ref.Instruments[p.Instrument].MaxPrice))
}

// values returns the value of the order's total and of its open quantity, in ticks times lots.
func (p *proposal) values(m *Market) (whole, open int64) {
	price, side := p.ownPrice(&m.ref), Side(p.Side)
	if price == 0 {
		price = m.likelyPrice(p.Instrument, side)
	}
	switch typ := OrderType(p.Type); {
	case typ == Budget && side == Sell && m.rules.valuesAtLikelyPrice():
		price = max(price, m.likelyPrice(p.Instrument, side)*p.total)
		return price, price
	case typ == Budget:
		return price, price
	case !m.rules.valuesAtLikelyPrice():
		return price * p.total, price * p.open
	case p.replaces == 0:
		price = m.valuedAt(p, price, stops.has(typ))
		return price * p.total, price * p.open
	}
	price = m.valuedAt(p, price, m.matching.untriggered(&m.orders, p.replaces))
	return max(price*p.total, m.order(p.replaces).Notional+price*p.open), price * p.open
}

// hasLimits reports whether limits or funds apply to a session's orders in an instrument.
func (m *Market) hasLimits(session, instrument uint16) bool {
	a := m.accountOf(session)
	return m.venue.of[instrument].limited || a.limited() || a.funded || m.ledger.checksAll
}

// changeReason returns the first limit that an order would breach with new terms. A replacement
// that only lowers the quantity passes all limits.
func (m *Market) changeReason(slot uint32, price, stop, total int64) Reason {
	o := m.order(slot)
	if !m.hasLimits(o.Session, o.Instrument) || price == o.Price && total <= int64(o.Qty) && stop == m.orders.present(slot).stop {
		return NoReason
	}
	return m.limitReason(&proposal{o.Kind, price, stop, total, total - int64(o.cum()), slot})
}

// changeRateReason counts a replacement against the rate, unless it only lowers the quantity.
func (m *Market) changeRateReason(o *order, total int64, sameTerms bool) Reason {
	if !m.hasRate(o.Session) || sameTerms && total < int64(o.Qty) {
		return NoReason
	}
	return m.countRate(o.Session)
}

// countRate counts the command against its participant's rate. A request that has waited for its
// turn was counted when it came.
func (m *Market) countRate(session uint16) Reason {
	switch a, r := m.accountOf(session), m.turn.request; {
	case r == nil:
		return m.venue.breach(a.countRate(m.counters.time))
	case r.overRate:
		return m.venue.breach(AboveMaxOrderRate, a.MaxOrdersPerSecond)
	}
	return NoReason
}

// limitReason returns the first limit that an order would breach.
func (m *Market) limitReason(p *proposal) Reason {
	v, l, side := m.venue.of[p.Instrument], &m.ref.Instruments[p.Instrument], Side(p.Side)
	whole, open := p.values(m)
	if OrderType(p.Type) != Budget && v.Collar|v.CollarTicks != 0 && p.price != 0 {
		if collar := m.venue.collarOf(&m.ref, p.Instrument, side); !collar.Has(p.price) {
			return m.venue.outsideCollar(&m.ref, p.Instrument, side, collar)
		}
	}
	switch {
	case v.MaxQty != 0 && p.total*l.Lot > v.MaxQty:
		return m.venue.breach(AboveMaxQty, v.MaxQty)
	case v.MaxValue != 0 && m.ref.decimals(p.Instrument).money(whole*l.Tick*l.Lot) > v.MaxValue:
		return m.venue.breach(AboveMaxValue, v.MaxValue)
	}
	if why := m.fundsReason(p); why != NoReason {
		return why
	}
	return m.accountReason(p, m.ref.decimals(p.Instrument).money(open*l.Tick*l.Lot))
}

// accountReason returns the first limit of its participant that an order of a value would breach.
func (m *Market) accountReason(p *proposal, value int64) Reason {
	participant := m.sessions.All[p.Session].Participant
	a := &m.ledger.accounts[participant]
	if !a.limited() {
		return NoReason
	}
	c, moreLots := claim{value: value, moreValue: value, moreOrders: 1, decimals: m.ref.decimals(p.Instrument)}, p.open
	before := int64(0)
	if o := m.order(p.replaces); p.replaces != 0 {
		before = m.openValue(o)
		c.moreValue, c.moreOrders, moreLots = value-before, 0, p.open-int64(o.Open)
	} else if tif := TimeInForce(p.TIF); !mayWait(OrderType(p.Type), tif) && !m.venue.collects(p.Instrument, tif) &&
		(!m.busy(p.Instrument) || m.rules.takesTurns()) {
		c.moreValue, c.moreOrders = 0, 0 // it is never open
	}
	if m.rules.countsOpenValueForDay() && !planted.Bug("open orders do not count for the day's value") {
		c.value = a.open.Plus(value - before)
	}
	is := m.venue.of[p.Instrument].positions.Get(participant)
	if Side(p.Side) == Sell {
		is.Net = -is.Net
	}
	c.position, c.raisesPosition = is.Net+is.Open[p.Side]+moreLots*m.ref.Instruments[p.Instrument].Lot, moreLots > 0
	why := m.venue.breach(a.limitReason(&c))
	if why == NoReason && a.MaxOrdersPerSecond != 0 && !m.rules.countsRateFirst() {
		return m.venue.breach(a.countRate(m.counters.time))
	}
	return why
}

// dayValueReason checks max_day_value again for an order that was queued: the orders before it have
// traded since it was accepted.
func (m *Market) dayValueReason(o *order) Reason {
	a, l := m.accountOf(o.Session), &m.ref.Instruments[o.Instrument]
	if a.MaxDayValue == 0 {
		return NoReason
	}
	sum := o.Price
	if o.typ() != Budget {
		sum = cmp.Or(o.Price, m.likelyPrice(o.Instrument, o.side())) * int64(o.Open)
	}
	return m.venue.breach(a.limitReason(&claim{value: m.ref.decimals(o.Instrument).money(sum * l.Tick * l.Lot)}))
}

// hasRate reports whether a session's orders count against a rate before all other limits. Before
// IsolationBehaviour only those count that pass them.
func (m *Market) hasRate(session uint16) bool {
	return m.accountOf(session).MaxOrdersPerSecond != 0 && m.rules.countsRateFirst()
}

// breach notes the value of a limit for the event that has the reason.
func (ve *venue) breach(why Reason, limit int64) Reason {
	if why != NoReason {
		ve.breached = limit
	}
	return why
}

// IsLimit reports whether a reason is the breach of a limit, whose value Event.Limit gives.
func (r Reason) IsLimit() bool {
	return r >= OutsideCollar && r <= AboveMaxOrderRate || r == BelowMinValue
}

// because gives an event its reason, with the value of the limit if one was breached.
func (ve *venue) because(e *Event, why Reason) { e.setReason(why, ve.breached) }

// LimitDecimals returns how many decimals Event.Limit has for a reason, in an instrument.
func (r Reason) LimitDecimals(d Decimals) int {
	switch r {
	case OutsideCollar:
		return d.Price()
	case AboveMaxQty:
		return d.Quantity()
	case AboveMaxValue, AboveMaxOpenValue, AboveMaxDayValue:
		return MoneyDecimals
	case BelowMinValue:
		return d.Fee()
	}
	return 0
}
