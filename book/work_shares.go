package book

import (
	"cmp"
	"slices"

	"exchange/book/internal/levels"
	"exchange/book/internal/state"
)

// From TurnsBehaviour on, what one firm has stored up puts only so much work in front of the
// requests that wait in an instrument:
//
//   - Stops. A participant has a share of them in each instrument, and more are rejected.
//   - Work that trades with nobody else: a firm's trades with itself, the dry runs of its orders
//     that must trade at once, and the moves of its trailing stops. It is charged to the firm while
//     requests wait. Past its share the firm's orders give way: they go behind those requests.
//   - Icebergs that another firm's order meets. After many parts they trade several parts at a
//     time, so that order gets the same quantity in fewer fills.

const (
	// stopsPerFirm is how many stop orders a participant may have open in an instrument.
	stopsPerFirm = 1 << 14
	// chargedSteps is a participant's share of the work in front of a line: 16 pieces.
	chargedSteps = 16 * savedSteps
	// singleParts is how many parts of other firms' icebergs a request meets one by one. With each
	// further singleParts, partsFactor times as many parts trade at a time.
	singleParts, partsFactor = 1024, 32
)

// shareSizes are the constants of the shares. Tests make them smaller.
type shareSizes struct{ stops, charged, parts, waiting, waitingPerFirm int }

var usualShares = shareSizes{stopsPerFirm, chargedSteps, singleParts, mostWaiting, waitingPerFirm}

// stopsUsed reports whether the participant of a session has its share of an instrument's stops.
func (m *Market) stopsUsed(instrument, session uint16) bool {
	own := m.venue.of[instrument].positions.Get(m.sessions.All[session].Participant).Stops
	return m.rules.takesTurns() && int(own) >= m.shares.stops && !planted("a firm has any number of stops")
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

// charge counts steps against the owner of an order, if requests wait in the order's instrument.
func (m *Market) charge(o *order, steps int) {
	if m.waiting.len == 0 || steps == 0 {
		return
	}
	b, participant := &m.venue.of[o.Instrument].backlog, m.sessions.All[o.Session].Participant
	if b.line.len == 0 {
		return
	}
	at, found := b.findCharge(participant)
	if !found {
		b.charges = slices.Insert(b.charges, at, charge{participant: participant})
	}
	b.charges[at].steps += int64(steps)
}

// mustGiveWay reports whether requests wait, and the owner of an order has used up its share.
func (m *Market) mustGiveWay(o *order) bool {
	b := &m.venue.of[o.Instrument].backlog
	at, found := b.findCharge(m.sessions.All[o.Session].Participant)
	return found && b.line.len != 0 && b.charges[at].steps >= int64(m.shares.charged) &&
		!planted("no firm gives way")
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
func (b *backlog) nextRequest(arrived bool) *waitingRequest {
	r := b.line.first
	if b.wayUntil != 0 && (r == nil || r.index > b.wayUntil) {
		b.wayUntil, b.charges = 0, nil
	}
	if arrived && b.wayUntil == 0 {
		return nil
	}
	return r
}

// furtherLots counts the part of an iceberg that an incoming order takes. It returns how many lots
// of the iceberg's reserve trade together with that part.
func (m *Market) furtherLots(o *order, iceberg uint32) uint32 {
	resting := m.order(iceberg)
	if !m.rules.takesTurns() || m.sameFirm(o, resting) || planted("icebergs always trade part by part") {
		return 0
	}
	b, parts := m.backlogOf(o.Instrument), int64(1)
	for met := int(b.parts); met >= m.shares.parts && parts < MaxIcebergParts; met -= m.shares.parts {
		parts *= partsFactor
	}
	b.parts++
	reserve := min(o.Open, resting.Open) - m.orders.Slice(iceberg)
	return uint32(min(int64(reserve), (parts-1)*int64(m.orders.Terms(iceberg).Display)))
}

func (m *Market) sameFirm(a, b *order) bool {
	return m.sessions.All[a.Session].Participant == m.sessions.All[b.Session].Participant
}

// sharesSection has what the busy instruments and the sessions have used of their shares.
func (m *Market) sharesSection() state.Section {
	return state.Section{Name: "shares", Empty: !m.rules.takesTurns(), Code: func(c *state.Codec) {
		for _, number := range m.matching.busy {
			if !m.ref.Has(number) {
				return // codeMatching has failed
			}
			b := &m.venue.of[number].backlog
			c.Values(&b.parts, &b.wayUntil)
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
