package book

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"exchange/book/internal/clientid"
	"exchange/book/internal/levels"
	"exchange/book/internal/refdata"
	"exchange/book/internal/state"
	"exchange/book/internal/trades"
)

// A snapshot is the whole state: magic with the format's number, the sections that Market.code
// lists, and a hash of all that. It is written in the oldest format that has the state of the
// rules version in force, so that programs which know no newer one can read it. Formats 1 to 3 are
// only read: 3 had no details, and of ids only whether they were an order's; 2 no channels but 0; 1
// no groups, no trades, only plain orders, and of ids that name none the hashes.
const (
	snapshotMagic = "EXBOOK09"
	snapshotFirst = "EXBOOK01"
)

// snapshotFormat returns the format of the snapshots under these rules.
func (rules rulesVersion) snapshotFormat() int {
	format := 4
	for _, since := range [...]rulesVersion{DayBehaviour, shareBehaviour, piecesBehaviour, BoundsBehaviour, SealBehaviour} {
		format += int(state.Flag(rules >= since))
	}
	return format
}

func (m *Market) codeCounters(c *state.Codec) {
	n, accepted := &m.counters, m.Orders()
	c.Values(&n.index, &n.feed, &n.order, &n.ref, &n.match, &accepted, &n.trades, &n.volume, &n.resting, &n.stream, &n.time, &m.phase)
	if c.Reading {
		n.skipped = n.order - accepted
	}
}

// code writes or reads the sections.
func (m *Market) code(c *state.Codec) {
	n := &m.counters
	m.codeCounters(c)
	if c.Format >= 5 {
		m.codeDay(c)
	}
	if c.Format >= 9 {
		m.ids.CodeOlder(c, m.codeCarrying)
	}
	instruments := m.limits.Instruments
	if m.rules >= ReferenceBehaviour {
		instruments = refdata.MaxNumbers // retired ones count too
	}
	m.ref.Code(c, instruments)
	for i := 0; c.Reading && i < m.NumInstruments(); i++ {
		m.addBook()
	}
	m.sessions.Code(c, m.NumParticipants())
	if c.Reading {
		m.reference.sessions = make([]sessionEntry, len(m.sessions.All))
	}
	if c.Format >= 4 {
		m.details.code(c)
	}
	m.orders.Code(c, &m.ids, int(min(n.resting, math.MaxInt32/2)), n.index)
	if c.Format >= 7 {
		m.codeWork(c)
	}
	m.ids.Code(c)
	if m.rules >= RecordBehaviour {
		m.codeNamed(c)
	}
}

// codeNamed has the named sections. New state goes here, and needs no new format.
func (m *Market) codeNamed(c *state.Codec) {
	sessions := m.NumSessions()
	c.Sections(
		state.Section{Name: "record", Empty: len(m.record.fields) == 0, Code: m.record.code},
		state.Section{Name: "schedule", Empty: len(m.schedule.zones) == 0, Code: m.schedule.code},
		m.delivery.periodsSection(sessions),
		state.Section{Name: "gateways", Empty: m.gateways.empty(), Code: func(c *state.Codec) { m.gateways.code(c, sessions) }},
		m.delivery.reportsSection(sessions),
		state.Section{Name: "past days", Empty: m.past.Len() == 0, Code: m.past.Code, Large: true},
		state.Section{Name: "reference", Empty: m.rules < ReferenceBehaviour, Code: m.codeReference, Large: true},
		state.Section{Name: "venue", Empty: m.rules < VenueBehaviour, Code: m.codeVenue},
		state.Section{Name: "trades", Empty: m.venue.trades.Len() == 0, Code: func(c *state.Codec) { m.venue.trades.Code(c, sessions) }, Large: true},
		m.capture.section(sessions),
		m.horizonsSection(),
		state.Section{Name: "api keys", Empty: len(m.apiKeys.All) == 0, Code: m.apiKeys.code},
		m.ledger.fundsSection(m.NumParticipants()),
		m.blotters.section(sessions, m.NumInstruments()),
		state.Section{Name: "matching", Empty: !m.rules.bounded(), Code: m.codeMatching},
		m.termsSection(),
		m.feesSection(),
		m.ref.MinValuesSection(),
		state.Section{Name: "prices", Empty: m.rules < IsolationBehaviour, Code: func(c *state.Codec) { m.codePrices(c) }},
		m.venue.purgesSection(),
		m.waitingSection(),
		m.sharesSection(),
		m.ref.PersonsSection(),
		m.operations.routineSection(),
		m.ledger.lasting.section(), // this one stays last
	)
}

func (m *Market) codeCarrying(c *state.Codec) { m.orders.codePass(c, &m.carrying) }

func (m *Market) codeWork(c *state.Codec) {
	m.codeSweeps(c)
	m.operations.code(c, m.rules < ReferenceBehaviour)
}

// ErrSnapshot: the bytes are no snapshot of this version, or were damaged, or do not fit the
// limits.
var ErrSnapshot = errors.New("book: snapshot")

// Hash is over the whole state; it takes time in proportion to it.
func (m *Market) Hash() uint64 {
	h, _ := m.hash(never)
	return h
}

// HashUnless is Hash and BookHash for a reader that others may have to wait for: it gives up, and
// ok is false, when stop says so. That is asked every few microseconds.
func (m *Market) HashUnless(stop func() bool) (whole, books uint64, ok bool) {
	whole, ok = m.hash(stop)
	if ok {
		books, ok = m.bookHash(stop)
	}
	return whole, books, ok
}

// never returns the stop of a reader that nobody waits for.
func never() bool { return false }

func (m *Market) hash(stop func() bool) (hash uint64, ok bool) {
	n := &m.counters
	h := state.HashWords(state.Seed, n.index, n.feed, n.order, n.ref, n.match, m.Orders(), n.trades, n.volume, n.resting, n.stream,
		uint64(n.time), uint64(m.phase))
	if d := &m.day; m.rules >= DayBehaviour {
		h = clientid.Hash(clientid.Hash(state.HashWords(h, uint64(m.rules), uint64(d.began)), d.session.raw()), d.streams.raw())
	}
	if b := m.day.bounds; b != (Bounds{}) {
		h = state.HashWords(h, uint64(b.Orders), uint64(b.ClientIDs), uint64(b.PriceNodes))
	}
	h = m.details.hash(m.sessions.Hash(m.ref.Hash(h), m.rules >= shareBehaviour))
	h, ok = m.orders.Hash(h, &m.ids, stop)
	if !ok {
		return 0, false
	}
	if m.rules >= RecordBehaviour {
		h = m.ledger.lasting.hash(state.HashOf(h, m.codeNamed))
	}
	h, ok = m.delivery.hashReports(h, m.NumSessions(), stop)
	if !ok {
		return 0, false
	}
	h, ok = m.past.Hash(h, stop)
	if !ok {
		return 0, false
	}
	if m.rules >= ReferenceBehaviour {
		h, ok = m.hashReference(h, stop)
		if !ok {
			return 0, false
		}
	}
	h, ok = m.venue.trades.Hash(h, stop)
	if !ok {
		return 0, false
	}
	h, ok = m.blotters.hash(h, stop)
	if !ok {
		return 0, false
	}
	var work, carrying func(*state.Codec)
	if m.rules >= piecesBehaviour {
		work = m.codeWork
	}
	if m.rules >= SealBehaviour {
		carrying = m.codeCarrying
	}
	return m.ids.Hash(h, work, carrying, stop)
}

// BookHash is over the open orders and the day's trades only, without times, sessions and clients'
// ids: the same orders by another way give the same.
func (m *Market) BookHash() uint64 {
	h, _ := m.bookHash(never)
	return h
}

func (m *Market) bookHash(stop func() bool) (hash uint64, ok bool) {
	n := &m.counters
	return m.orders.Hash(state.HashWords(state.Seed, n.order, n.match, n.trades, n.volume), nil, stop)
}

// AppendSnapshot appends the whole state.
func (m *Market) AppendSnapshot(dst []byte) []byte {
	return appendChecksum(m.ledger.lasting.appendSection(m.appendState(dst, nil)), len(dst))
}

// A StateCopy is a snapshot but for the ids of transfers and its checksum, for which the market
// need not stand still.
type StateCopy struct {
	state     []byte
	transfers idChunks
}

// CopyUnless copies the whole state. It gives up, and ok is false, when stop says so, which must
// then go on saying so. That is asked every few microseconds.
func (m *Market) CopyUnless(stop func() bool) (c StateCopy, ok bool) {
	if b := m.appendState(nil, stop); !stop() {
		return StateCopy{b, m.ledger.lasting.frozen()}, true
	}
	return StateCopy{}, false
}

// Snapshot returns what AppendSnapshot would have appended. It may share memory with the copy.
func (c StateCopy) Snapshot() []byte { return appendChecksum(c.transfers.appendSection(c.state), 0) }

func appendChecksum(dst []byte, start int) []byte {
	return binary.LittleEndian.AppendUint64(dst, state.HashBytes(state.Seed, dst[start:]))
}

// appendState appends the state of a StateCopy. After a stop, what it gives is of no use.
func (m *Market) appendState(dst []byte, stop func() bool) []byte {
	// what it takes but for orders with terms and details: a copy that grows would cost as much as
	// it does
	dst = slices.Grow(dst, 1<<16+m.Resting()*int(levels.StoredBytes)+m.ids.SnapshotBytes()+
		m.blotters.snapshotBytes()+m.past.SnapshotBytes()+m.delivery.reports.len*storedReportBytes+m.venue.trades.Len()*trades.StoredBytes)
	c := state.Codec{Format: m.rules.snapshotFormat(), Bytes: fmt.Appendf(dst, "EXBOOK%02d", m.rules.snapshotFormat()), Stop: stop}
	m.code(&c)
	return c.Bytes
}
