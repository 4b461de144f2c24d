package book

import (
	"cmp"

	"exchange/book/internal/refdata"
	"exchange/book/internal/trades"
)

// InstrumentSpec is an instrument as a record gives it.
type InstrumentSpec struct {
	// Name is what FIX and the web call the instrument, like "EUR/USD". Symbol is what ITCH and
	// OUCH call it. If a record leaves Symbol empty, it stays, or the market derives it from Name.
	// Neither changes while the instrument is listed, nor do its Decimals.
	Name     string   `record:"name"`
	Symbol   string   `record:"symbol"`
	Decimals Decimals `record:"decimals"`
	// Tick, Lot and ReferencePrice are in the units of Decimals. ReferencePrice stands in for the
	// last price in auctions, collars and corridors until the next trade; 0: there is none.
	Tick           int64 `record:"tick"`
	Lot            int64 `record:"lot"`
	ReferencePrice int64 `record:"reference_price"`
	// Base and Quote are its currencies; they may be empty.
	Base  string `record:"base"`
	Quote string `record:"quote"`
	// MinValue is the least value of an order, in the units of Decimals.Fee; 0: there is none. It
	// needs IsolationBehaviour.
	MinValue int64 `record:"min_value"`
}

// InstrumentEntry is all that the market knows of an instrument's number.
type InstrumentEntry struct {
	InstrumentSpec
	// Locate is its stock locate on the feed, the number of its first revision.
	Locate uint16
	// Revision counts its ticks and lots from 1. Each has a number of its own.
	Revision int
	// PendingTick and PendingLot hold from the next day; 0: nothing changes then.
	PendingTick, PendingLot int64
	// Retired: the instrument was removed, or has a later revision.
	Retired bool
	// Complete: an InstrumentChange has set it, and not only a Listing or a ListInstrument.
	Complete bool
}

// InstrumentEntry returns the entry of a number from 1 to NumInstruments.
func (m *Market) InstrumentEntry(number uint16) InstrumentEntry { return m.ref.entry(number) }

// Current returns the number of an instrument's last revision.
func (m *Market) Current(instrument uint16) uint16 { return m.ref.Current(instrument) }

// OpenOrders returns how many orders an instrument has. It takes time in proportion to its prices.
func (m *Market) OpenOrders(instrument uint16) (open int) {
	for _, ladder := range m.orders.Of(instrument) {
		for level := ladder.Best; level != 0; level = m.orders.Level(level).Worse {
			open += int(m.orders.Level(level).Count)
		}
	}
	return open
}

// InstrumentChange is the Record that lists, changes or removes an instrument. With OpChange and
// OpRemove, Name may be the instrument's Symbol. A new tick or lot holds at once if the instrument
// has no orders, and otherwise from the next day (reference_revision.go).
type InstrumentChange struct {
	InstrumentSpec
	Op Op `record:"op"`
}

// listed returns the number of the record's instrument; 0: it is not listed.
func (r *InstrumentChange) listed(m *Market) uint16 {
	number, _ := m.ref.BySymbol(r.Name)
	if r.Op != OpChange && r.Op != OpRemove && m.ref.Entries[number].Name != r.Name {
		return 0
	}
	return number
}

func (r InstrumentChange) check(m *Market) (p Preview) {
	number := r.listed(m)
	p.Reason = r.Op.rejectReason(number != 0)
	if p.Reason != NoReason {
		return p
	} else if r.Op == OpRemove {
		return Preview{Orders: m.OpenOrders(number)}
	}
	p.Reason = r.rejectReason(m.rules)
	if p.Reason != NoReason {
		return p
	} else if number == 0 {
		return Preview{Reason: m.ref.listingReason(m.limits.Instruments, r.InstrumentSpec)}
	}
	is := m.InstrumentEntry(number)
	revised := r.Tick != is.Tick || r.Lot != is.Lot
	switch {
	case r.Decimals != is.Decimals || cmp.Or(r.Symbol, is.Symbol) != is.Symbol:
		p.Reason = FixedAtListing
	case m.ledger.changesCurrencies(m.ref.entry(number).InstrumentSpec, r.InstrumentSpec):
		p.Reason = CurrenciesFixed
	case revised && is.PendingTick == 0 && m.ref.NumbersLeft() == 0:
		p.Reason = InstrumentNumbersUsed
	default:
		p.Pending = revised && m.orders.hasOrders(number)
	}
	return p
}

// rejectReason returns why no instrument can have these values.
func (s *InstrumentSpec) rejectReason(rules rulesVersion) Reason {
	switch {
	case s.MinValue != 0 && !rules.hasMinValue():
		return UnknownRecord
	case s.MinValue < 0:
		return LimitInvalid
	case !s.Decimals.Valid() || s.Decimals.Negative() && !rules.hasNegativeDecimals():
		return DecimalsOutOfRange
	case s.Decimals != s.Decimals.WithFee(0) && !rules.hasFeeDecimals():
		return DecimalsOutOfRange
	case s.Tick < 1 || s.Tick > MaxFeedPrice:
		return TickOutOfRange
	case s.Lot < 1 || s.Lot > MaxShares:
		return LotOutOfRange
	case s.ReferencePrice < 0 || s.ReferencePrice > MaxFeedPrice:
		return ReferencePriceOutOfRange
	case !isWord(s.Base, MaxName) || !isWord(s.Quote, MaxName):
		return CurrencyInvalid
	}
	return NoReason
}

func (r InstrumentChange) apply(m *Market) Reason {
	number := r.listed(m)
	if r.Op == OpRemove {
		m.removeInstrument(number)
		return NoReason
	}
	before, announced := m.InstrumentEntry(number), number
	if number == 0 {
		number = m.addInstrument(r.InstrumentSpec)
	}
	switch l := &m.ref.Instruments[number]; {
	case r.Tick == l.Tick && r.Lot == l.Lot:
		m.ref.SetPending(number, 0, 0)
	case m.orders.hasOrders(number):
		m.ref.SetPending(number, r.Tick, r.Lot)
	default:
		number = m.revise(number, r.Tick, r.Lot)
	}
	e := &m.ref.Entries[number]
	e.ReferencePrice, e.Base, e.Quote, e.Complete = r.ReferencePrice, r.Base, r.Quote, true
	e.MinValue, m.ledger.checksAll = r.MinValue, m.ledger.checksAll || r.MinValue != 0
	if before.Complete && before.ReferencePrice != r.ReferencePrice && m.rules.followsReferencePrice() {
		m.venue.followReferencePrice(&m.ref, number, m.counters.match)
	}
	if number != announced {
		m.announce(number, MakeClientID(m.ref.Instruments[number].Symbol))
	}
	if m.InstrumentEntry(number) != before {
		m.changed(OfInstrument, number, e.Name)
	}
	return NoReason
}

// addInstrument lists an instrument. One that was removed gets its number back, with the tick and
// lot that it had, if it has the same symbol and decimals, and for funds the same currencies. From
// IsolationBehaviour on it must also never have traded.
func (m *Market) addInstrument(s InstrumentSpec) uint16 {
	old := m.ref.LastNamed(s.Name)
	if s.Symbol == "" {
		s.Symbol = m.ref.symbolFor(s.Name)
	}
	// The orders of a removed instrument must have left the feed before its symbol is listed again.
	previous := m.ref.LastWithSymbol(s.Symbol)
	for m.orders.hasOrders(previous) && len(m.sweeps.asked) > 0 {
		m.atOnce(m.sweepOn)
	}
	if old == 0 || m.rules.relistsWithoutPast() && m.ref.hasPast(old) || old != previous || m.ref.decimals(old) != s.Decimals || m.ledger.changesCurrencies(m.ref.entry(old).InstrumentSpec, s) {
		return m.newInstrument(refdata.Instrument{Symbol: s.Symbol, Tick: s.Tick, Lot: s.Lot}, s.Name, s.Decimals)
	}
	v := m.venue.of[old]
	v.deferred = phaseChange{}
	m.finishStep(v)
	v.callState, v.InstrumentLimits, v.calendar, v.limited = callState{}, InstrumentLimits{}, "", false
	m.ref.Relist(old)
	m.ref.startTrading(m.reference.halted, old)
	return old
}

// newInstrument gives an instrument its first number.
func (m *Market) newInstrument(in refdata.Instrument, name string, decimals Decimals) uint16 {
	e := refdata.Entry{Name: name}
	e.Decimals, e.Revision = int64(decimals), 1
	number := m.ref.List(in, e)
	m.addBook()
	m.ref.startTrading(m.reference.halted, number)
	return number
}

// addBook makes room for the orders of the next number.
func (m *Market) addBook() {
	m.orders.AddInstrument()
	m.trails = append(m.trails, trails{})
	m.venue.of, m.venue.trades.Older = append(m.venue.of, new(tradingDay)), append(m.venue.trades.Older, trades.Prices{})
}

func (m *Market) removeInstrument(number uint16) {
	m.ref.Retire(number)
	m.venue.of[number].fees = feeSchedule{}
	m.tradingState(number, StateHalted).Reason = InstrumentRemoved
	m.changed(OfInstrument, number, m.ref.Entries[number].Name)
	if m.orders.hasOrders(number) {
		m.sweep(sweep{whose: ofAll, instrument: number, why: InstrumentRemoved})
	}
}
