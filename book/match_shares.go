package book

import (
	"cmp"
	"slices"

	"exchange/book/internal/levels"
	"exchange/book/internal/state"
	"exchange/internal/planted"
)

// From TurnsBehaviour on, what one firm has stored up puts only so much work in front of the
// requests that wait in an instrument:
//
//   - Stops. A participant has a share of them in each instrument, and more are rejected.
//   - Work that concerns nobody else: a firm's trades with itself, its orders' looks at its own
//     all-or-none orders, and the dry runs of its orders that then do not trade. It is charged to
//     the firm while requests or triggered stops wait. Past its share the firm's orders give way:
//     they go behind those. Only the firm's own orders cause a charge, so no firm can make another
//     give way.
//   - Icebergs that another firm's order meets. After many parts they trade several parts at a
//     time. Every order gets the quantity that it would get part by part, in fewer fills.

const (
	// stopsPerFirm is how many stop orders a participant may have open in an instrument.
	stopsPerFirm = 1 << 14
	// chargedSteps is a participant's share of the work in front of a line: 16 pieces.
	chargedSteps = 16 * savedSteps
	// singleParts is how many parts of other firms' icebergs an order meets one by one.
	singleParts = 1024
)

// shareSizes are the constants of the shares. Tests make them smaller.
type shareSizes struct{ stops, charged, parts, waiting, waitingPerFirm int }

var usualShares = shareSizes{stopsPerFirm, chargedSteps, singleParts, mostWaiting, waitingPerFirm}

// stopsUsed reports whether the participant of a session has its share of an instrument's stops.
func (m *Market) stopsUsed(instrument, session uint16) bool {
	own := m.venue.of[instrument].positions.Get(m.sessions.All[session].Participant).Stops
	return m.rules.sharesStops() && int(own) >= m.shares.stops && !planted.Bug("a firm has any number of stops")
}

// charge is the work of one participant since the line was last served.
type charge struct {
	participant uint16
	steps       int64
}

// findCharge returns where a participant's charge is, or would be.
func (b *backlog) findCharge(participant uint16) (at int, found bool) {
	return slices.BinarySearchFunc(b.charges, participant, func(c charge, p uint16) int {
		return cmp.Compare(c.participant, p)
	})
}

// isAwaited reports whether requests or triggered stops wait in an instrument.
func (m *Market) isAwaited(instrument uint16) bool {
	b := &m.venue.of[instrument].backlog
	return b.busy && m.rules.sharesWork() && (b.line.len != 0 || m.orders.Of(instrument)[levels.Elected].Best != 0)
}

// charge counts steps against the owner of an order, if others wait in the order's instrument.
func (m *Market) charge(o *order, steps int) {
	if steps == 0 || !m.isAwaited(o.Instrument) {
		return
	}
	b, participant := &m.venue.of[o.Instrument].backlog, m.sessions.All[o.Session].Participant
	at, found := b.findCharge(participant)
	if !found {
		b.charges = slices.Insert(b.charges, at, charge{participant: participant})
	}
	b.charges[at].steps += int64(steps)
}

// chargeOwnFill charges a firm's trade with itself. At a new price that may move all trailing
// stops.
func (m *Market) chargeOwnFill(o *order, price int64) {
	steps, t := m.work.fill, &m.trails[o.Instrument]
	if price != m.ref.Instruments[o.Instrument].Day.Last && (t.mayMove(uint8(Buy), price) || t.mayMove(uint8(Sell), price)) {
		steps += t.all * moveSteps * m.work.look
	}
	m.charge(o, steps)
}

// chargeRetry charges the looks at a firm's own all-or-none orders, if its order has come to rest
// and they are tried again for that.
func (m *Market) chargeRetry(o *order) {
	if v := m.venue.of[o.Instrument]; v.backlog.retry[1-o.Side] {
		m.charge(o, int(v.positions.Get(m.sessions.All[o.Session].Participant).AllOrNone)*m.work.look)
	}
}

// isCharged is false for most orders, and then mustGiveWay is false too.
func (m *Market) isCharged(o *order) bool { return len(m.venue.of[o.Instrument].backlog.charges) != 0 }

// mustGiveWay reports whether others wait, and the owner of an order has used up its share.
func (m *Market) mustGiveWay(o *order) bool {
	b := &m.venue.of[o.Instrument].backlog
	at, found := b.findCharge(m.sessions.All[o.Session].Participant)
	return found && b.charges[at].steps >= int64(m.shares.charged) && m.isAwaited(o.Instrument) &&
		!planted.Bug("no firm gives way")
}

// giveWay puts an incoming order behind the requests that wait now, and returns paused. The rest of
// the order then comes in like a new order.
func (m *Market) giveWay(slot, minimum uint32) Reason {
	if m.Resting() >= m.most {
		return BookFull
	}
	b := &m.venue.of[m.order(slot).Instrument].backlog
	b.wayUntil = cmp.Or(b.wayUntil, m.counters.index)
	m.enqueue(slot, levels.Arrived, minimum, false)
	return paused
}

// nextRequest returns the waiting request that comes before the queue Arrived; nil: none does. When
// all have passed to whom orders gave way, the participants have their whole shares again.
func (m *Market) nextRequest(number uint16) *waitingRequest {
	b := &m.venue.of[number].backlog
	r := b.line.first
	if b.wayUntil != 0 && (r == nil || r.index > b.wayUntil) {
		b.wayUntil, b.charges = 0, nil
	}
	first := m.orders.First(&m.orders.Of(number)[levels.Arrived])
	if first != 0 && (b.wayUntil == 0 || !m.mustGiveWay(m.order(first))) {
		return nil
	}
	return r
}

// rounds follows an incoming order through the icebergs at a price. In a round each of them trades
// one part, and then goes to the back with a new reference. Snapshots have it as it lies in memory.
type rounds struct {
	// of is the incoming order's reference, and met counts its parts at all prices.
	of  uint64
	met int64
	// The orders at price with references up to lastRef are in the present round, which stands for
	// so many rounds.
	price, standsFor int64
	lastRef          uint64
}

// furtherLots counts the part of an iceberg that an incoming order takes. It returns how many lots
// of the iceberg's reserve trade together with that part. A round stands only for rounds that the
// order would complete, and never the first one at a price: so nobody loses its place.
func (m *Market) furtherLots(o *order, iceberg uint32) uint32 {
	resting := m.order(iceberg)
	if !m.rules.mergesIcebergParts() || m.sameFirm(o, resting) || planted.Bug("icebergs always trade part by part") {
		return 0
	}
	r := &m.backlogOf(o.Instrument).rounds
	if r.of != o.Ref {
		*r = rounds{of: o.Ref}
	}
	switch level := m.orders.Level(resting.Level); {
	case r.price != level.Price:
		r.price, r.standsFor, r.lastRef = level.Price, 1, m.counters.ref
	case resting.Ref > r.lastRef && r.met >= int64(m.shares.parts):
		r.standsFor, r.lastRef = max(int64(o.Open)/level.Shown, 1), m.counters.ref
	case resting.Ref > r.lastRef:
		r.lastRef = m.counters.ref
	}
	r.met++
	reserve := min(o.Open, resting.Open) - m.orders.Slice(iceberg)
	further := min(r.standsFor-1, MaxIcebergParts) * int64(m.orders.Terms(iceberg).Display)
	return uint32(min(int64(reserve), further))
}

func (m *Market) sameFirm(a, b *order) bool {
	return m.sessions.All[a.Session].Participant == m.sessions.All[b.Session].Participant
}

// sharesSection has what the busy instruments and the sessions have used of their shares.
func (m *Market) sharesSection() state.Section {
	return state.Section{Name: "shares", Empty: !m.rules.sharesWork(), Code: func(c *state.Codec) {
		for _, number := range m.matching.busy {
			if !m.ref.Has(number) {
				return // codeMatching has failed
			}
			b := &m.venue.of[number].backlog
			c.Values(&b.rounds, &b.wayUntil)
			for i := range state.Each[uint16](c, len(b.charges), m.NumParticipants(), "charged participants") {
				charged := state.Element(c, &b.charges, i-1)
				c.Values(&charged.participant, &charged.steps)
			}
		}
		for number := 1; number <= m.NumSessions(); number++ {
			state.Value(c, &m.sessions.All[number].Numbers)
		}
	}}
}
