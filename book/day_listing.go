package book

import (
	"bytes"

	"exchange/book/internal/levels"
	"exchange/book/internal/refdata"
)

// Listing is the Record that lists an instrument, with its Tick in 1/10,000 and its Lot in shares.
type Listing struct {
	Symbol string `record:"symbol"`
	Tick   int64  `record:"tick"`
	Lot    int64  `record:"lot"`
}

func (l Listing) apply(m *Market) Reason {
	if !isWord(l.Symbol, MaxSymbol) {
		return SymbolInvalid
	}
	symbol := MakeClientID(l.Symbol)
	return m.list(&symbol, l.Tick, l.Lot)
}

// limitNow returns a limit, or the lower one of the rules before ReferenceBehaviour; 0: they have
// none.
func (rules rulesVersion) limitNow(limit, earlier int) int {
	if !rules.hasHigherListingLimits() && earlier > 0 {
		return min(limit, earlier)
	}
	return limit
}

// list lists an instrument, or returns why it cannot. Like addParticipant and addSession, it does
// not bring back a name that was removed.
func (m *Market) list(id *ClientID, tick, lot int64) Reason {
	symbol := id.Text()
	switch {
	case symbol == "" || len(symbol) > MaxSymbol:
		return SymbolInvalid
	case m.ref.LastNamed(symbol)|m.ref.LastWithSymbol(symbol) != 0:
		return SymbolListed
	case tick < 1 || tick > MaxFeedPrice:
		return TickOutOfRange
	case lot < 1 || lot > MaxShares:
		return LotOutOfRange
	case m.ref.NumListed() >= m.rules.limitNow(m.limits.Instruments, m.limits.EarlierInstruments) || m.ref.NumbersLeft() == 0:
		return InstrumentsFull
	}
	m.announce(m.newInstrument(refdata.Instrument{Symbol: symbol, Tick: tick, Lot: lot}, symbol, 0), *id)
	return NoReason
}

// announce says on the feed that an instrument is listed, and its state.
func (m *Market) announce(number uint16, symbol ClientID) {
	in, entry, e := &m.ref.Instruments[number], &m.ref.Entries[number], m.event(InstrumentListed)
	l := listed{instrument: number, locate: entry.Locate, symbol: symbol, tick: in.Tick, lot: in.Lot, decimals: Decimals(entry.Decimals)}
	if entry.Name != in.Symbol {
		l.name = MakeClientID(entry.Name)
	}
	e.setListed(&l)
	m.onOpenFeed(e, feedDirectory)
	m.tradingState(number, in.State)
}

// onOpenFeed is onFeed, unless the day's last message has been sent. The next day begins with all
// instruments and their states.
func (m *Market) onOpenFeed(e *Event, message byte) {
	if m.phase != EndOfMessages || !m.rules.keepsEndedFeedSilent() {
		m.onFeed(e, message)
	}
}

func (m *Market) addParticipant() {
	c, name := m.cmd, m.cmd.ClientID.Text()
	member, joins := m.ref.ByName(c.OrigID.Text())
	if name == "" || m.ref.LastParticipant(name) != 0 || !joins && c.OrigID != (ClientID{}) ||
		m.NumParticipants() >= m.rules.limitNow(m.limits.Participants, m.limits.EarlierParticipants) {
		return
	}
	m.ref.AddParticipant(c.ClientID.raw(), member)
	m.personAdded(uint16(m.NumParticipants()), c.ClientID)
}

func (m *Market) addSession() {
	c := m.cmd
	name := c.ClientID.Text()
	participant, ok := m.ParticipantByName(c.OrigID.Text())
	if number := m.reference.named[name]; number != 0 {
		s := &m.sessions.All[number]
		flags := s.Flags&^SessionSettings | c.Flags&SessionSettings
		if m.rules.changesSessionSettings() && s.Protocol == uint8(c.Protocol) && !m.reference.setByRecord(number) && flags != s.Flags {
			s.Flags = flags
			m.reference.countChange(m.rules)
		}
		return
	}
	if !ok || name == "" {
		return
	}
	if number := m.reference.newSession(&m.sessions, name, participant, c.Protocol, c.Flags); number != 0 {
		m.reference.noteSession(&m.sessions, number)
		m.sessionAdded(number, c.ClientID)
	}
}

// setByRecord reports whether a SessionChange has set or removed a session.
func (r *reference) setByRecord(session uint16) bool {
	return r.sessions[session].settings != "" || r.sessions[session].retired != NoReason
}

// pointOfDay returns the place of a system event in the day, from 1. 0 is before the first, and a
// negative result is none.
func pointOfDay(code byte) int {
	return bytes.IndexByte([]byte{0, StartOfMessages, StartOfSystemHours, StartOfMarketHours, EndOfMarketHours,
		EndOfSystemHours, EndOfMessages}, code)
}

// systemEvent moves the day on. Points may be left out but not gone back to, so a second Q of a new
// leader changes nothing; O after the end of market hours begins a new day, with the ids of the day
// before forgotten. At M (or what comes in its place) the day's orders end: nothing could trade
// with them any more.
func (m *Market) systemEvent() {
	now, next, end := pointOfDay(m.phase), pointOfDay(m.cmd.Code), pointOfDay(EndOfMarketHours)
	newDay := now >= end && m.cmd.Code == StartOfMessages
	// Under bounded rules the work goes on after M, and the leader waits for it with later points.
	if !m.rules.bounded() || newDay || next > max(now, end) {
		for max(now, next) >= end && len(m.venue.working)+len(m.matching.busy) > 0 {
			m.atOnce(m.sweepOn)
		}
		for now >= end && len(m.sweeps.asked) > 0 {
			m.atOnce(m.sweepOn)
		}
	}
	if next <= now && !newDay {
		return
	}
	if newDay {
		m.newDay()
	}
	if now < end && next >= end {
		m.finishCloses()
	}
	m.phase = m.cmd.Code
	e := m.event(SystemEventOccurred)
	e.Code = m.cmd.Code
	m.onFeed(e, feedSystemEvent)
	if newDay {
		now = 0
	}
	m.tellOfDay(now, next)
	if now < end && next >= end {
		m.sweep(sweep{whose: ofDay, why: DayEnded})
	}
}

// newDay frees the client ids of the day before, except those of the orders that live on, and
// forgets its trades. After a NewDay the outcomes of its orders stay known.
func (m *Market) newDay() {
	m.opening.kept = m.details.beginDay()
	if m.opening.busy && m.rules.keepsPastOutcomes() {
		m.ids.EndDay(&m.past, m.opening.kept)
	}
	m.ids.NewDay()
	m.carrying = pass{}
	m.sessions.RenewShares(true)
	m.sessions.RenewNumbers()
	m.ref.NewDay()
	m.renewVenue()
	if m.opening.busy {
		return // nextDay takes the orders over in pieces
	}
	for slot := range m.orders.All {
		m.takeOver(slot)
	}
	m.tookOver()
}

// takeOver notes the id and the details of an order that lives on for the new day.
func (m *Market) takeOver(slot uint32) {
	o := m.order(slot)
	m.ids.TakeOver(o.Session, &o.Entry)
	if o.Marks&levels.HasTerms != 0 {
		t := m.orders.Terms(slot)
		m.details.takeOver(&t.Details, m.opening.kept)
		if m.rules.anchorsTrailingStops() {
			m.anchors.set(o, t.Stop, m.counters.match) // the trades before are final
		}
	}
}

// tookOver is called when all orders have been taken over.
func (m *Market) tookOver() {
	for i := range m.sessions.All {
		m.details.takeOver(&m.sessions.All[i].Details, m.opening.kept)
	}
	m.details.endDay(m.opening.kept, m.detailsInUse())
	m.opening.kept = 0
}
