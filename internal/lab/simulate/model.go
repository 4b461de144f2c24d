package simulate

import (
	"fmt"
	"slices"

	"exchange/book"
	trader "exchange/internal/client"
)

// model is the exchange's rules for plain orders, written from the rules and for reading: lists in
// the order of priority, looked through from the front. What it says of a request is what the
// clients must have been told.
type model struct {
	// of one symbol and side: best price first, at one price whoever came first
	resting []modelOrder
	used    map[ownID]bool // nil: ids are known to be used once
	// names are the ids that lead to an order today; nil: all do.
	names  map[ownID]bool
	closed bool // between two days
	// defersMatching is true while an order is accepted without being matched (applyInTurn).
	defersMatching bool
}

// ownID is a client's id for an order or a request.
type ownID struct {
	session int
	id      book.ClientID
}

type modelOrder struct {
	owner      ownID
	order      book.ClientID // see operation
	symbol     string
	side       book.Side
	price      int64
	tif        book.TimeInForce
	total, cum int64
	condemned  bool // the exchange is cancelling it
}

func (o *modelOrder) open() int64 { return o.total - o.cum }

func newModel() *model { return &model{used: map[ownID]bool{}, names: map[ownID]bool{}} }

// apply carries a request out and appends what the clients are told, in the order in which they
// are.
func (m *model) apply(o *operation, reports []clientReport) []clientReport {
	own := ownID{o.client, o.id}
	again := m.used[own]
	if m.used != nil {
		m.used[own] = true
	}
	answer := clientReport{session: o.client, id: o.id, orig: o.orig, answer: true}
	switch {
	case o.kind == 'D' && (again || o.symbol == "NONE" || m.closed || o.halted):
		answer.exec = '8'
		return append(reports, answer)
	case o.kind == 'D':
		m.name(own)
		answer.exec, answer.left = '0', o.qty
		return m.arrive(modelOrder{owner: own, order: o.order, symbol: o.symbol, side: o.side, price: o.price, total: o.qty}, o.tif, append(reports, answer))
	}
	at := m.find(o)
	if m.names != nil && !m.names[ownID{o.client, o.orig}] {
		at = -1
	}
	if at >= 0 && m.resting[at].condemned { // what is asked of it comes too late
		reports = append(reports, m.resting[at].cancelled())
		m.resting = slices.Delete(m.resting, at, at+1)
		at = -1
	}
	if again || at < 0 {
		answer.exec = 'R'
		return append(reports, answer)
	}
	m.name(own)
	r := m.resting[at]
	if o.kind == 'F' || o.qty <= r.cum { // what is replaced down to what was filled is filled
		m.resting = slices.Delete(m.resting, at, at+1)
		answer.exec, answer.cum = '4', r.cum
		if o.kind == 'G' {
			answer.exec = '5'
		}
		return append(reports, answer)
	}
	inAnyPhase := o.price == r.price && o.qty < r.total && (!m.closed || o.tif == r.tif)
	if (m.closed || o.halted) && !inAnyPhase {
		answer.exec = 'R'
		return append(reports, answer)
	}
	answer.exec, answer.cum, answer.left = '5', r.cum, o.qty-r.cum
	reports = append(reports, answer)
	r.owner = own
	if o.price == r.price && o.qty <= r.total && !o.requeues {
		r.total, r.tif = o.qty, o.tif
		m.resting[at] = r
		return reports
	}
	m.resting = slices.Delete(m.resting, at, at+1)
	r.price, r.total = o.price, o.qty
	return m.arrive(r, o.tif, reports)
}

func (m *model) hasCondemned() bool {
	return slices.ContainsFunc(m.resting, func(r modelOrder) bool { return r.condemned })
}

// waitsForCancels reports whether a request is executed only after a piece of a cancel on
// disconnect. All clients belong to one firm, so the orders and replacements of all of them wait.
func (m *model) waitsForCancels(o *operation) bool {
	at := m.find(o)
	return !m.closed && m.hasCondemned() && (o.kind == 'D' || o.kind == 'G' && (at < 0 || !m.resting[at].condemned))
}

// find returns the place of a request's order in m.resting, or -1.
func (m *model) find(o *operation) int {
	return slices.IndexFunc(m.resting, func(r modelOrder) bool { return r.owner.session == o.client && r.order == o.order })
}

// applyInTurn carries out the requests that one command has answered. If a request has waited, and
// the next one cancels or reduces its order, the order is matched only after that.
func (m *model) applyInTurn(all []operation, reports []clientReport) []clientReport {
	unmatched := false
	for i := range all {
		o, next := &all[i], &all[min(i+1, len(all)-1)]
		lowers := next.kind == 'F' || next.kind == 'G' && next.price == o.price && next.qty < o.qty
		m.defersMatching = next != o && next.client == o.client && next.order == o.order && lowers
		reports = m.apply(o, reports)
		if at := m.find(o); at >= 0 && unmatched && !m.defersMatching {
			r := m.resting[at]
			m.resting = slices.Delete(m.resting, at, at+1)
			reports = m.arrive(r, r.tif, reports)
		}
		unmatched = m.defersMatching
	}
	return reports
}

func (m *model) name(id ownID) {
	if m.names != nil {
		m.names[id] = true
	}
}

// crosses tells whether an order would trade with one that rests.
func (o *modelOrder) crosses(r *modelOrder) bool {
	if r.symbol != o.symbol || r.side == o.side {
		return false
	}
	if o.side == book.Buy {
		return r.price <= o.price
	}
	return r.price >= o.price
}

// arrive lets an order trade with what rests, and rest or end.
func (m *model) arrive(o modelOrder, tif book.TimeInForce, reports []clientReport) []clientReport {
	if m.defersMatching {
		o.tif = tif
		m.rest(o)
		return reports
	}
	if tif == book.FillOrKill {
		available := int64(0)
		for i := range m.resting {
			if o.crosses(&m.resting[i]) && !m.resting[i].condemned {
				available += m.resting[i].open()
			}
		}
		if available < o.open() {
			return append(reports, clientReport{session: o.owner.session, id: o.owner.id, exec: '4', cum: o.cum})
		}
	}
	for i := 0; i < len(m.resting) && o.open() > 0; {
		r := &m.resting[i]
		if !o.crosses(r) {
			i++
			continue
		}
		if r.condemned {
			reports = append(reports, r.cancelled())
			m.resting = slices.Delete(m.resting, i, i+1)
			continue
		}
		qty := min(o.open(), r.open())
		o.cum += qty
		r.cum += qty
		reports = append(reports, r.filled(r.price, qty), o.filled(r.price, qty))
		if r.open() == 0 {
			m.resting = slices.Delete(m.resting, i, i+1)
		}
	}
	switch {
	case o.open() == 0:
	case tif == book.Day || tif == book.GoodTillCancel:
		o.tif = tif
		m.rest(o)
	default:
		reports = append(reports, clientReport{session: o.owner.session, id: o.owner.id, exec: '4', cum: o.cum})
	}
	return reports
}

func (o *modelOrder) filled(price, qty int64) clientReport {
	return clientReport{session: o.owner.session, id: o.owner.id, exec: 'F', price: price, qty: qty, cum: o.cum, left: o.open()}
}

// rest puts an order behind all that go before it.
func (m *model) rest(o modelOrder) {
	at := slices.IndexFunc(m.resting, func(r modelOrder) bool {
		if r.symbol != o.symbol || r.side != o.side {
			return false
		}
		if o.side == book.Buy {
			return r.price < o.price
		}
		return r.price > o.price
	})
	if at < 0 {
		at = len(m.resting)
	}
	m.resting = slices.Insert(m.resting, at, o)
}

func (o *modelOrder) cancelled() clientReport {
	return clientReport{session: o.owner.session, id: o.owner.id, exec: '4', cum: o.cum}
}

// condemn begins to cancel all orders of a session: an order that meets one ends it.
func (m *model) condemn(session int) {
	for i := range m.resting {
		if r := &m.resting[i]; r.owner.session == session {
			r.condemned = true
		}
	}
}

// cancelSome ends as many of the condemned orders as clients were told of, if that is not too many.
func (m *model) cancelSome(reports []clientReport, most int, expected []clientReport) []clientReport {
	for _, h := range reports {
		at := slices.IndexFunc(m.resting, func(r modelOrder) bool { return r.condemned && r.owner == ownID{h.session, h.id} })
		if at < 0 || most == 0 {
			continue
		}
		most--
		expected = append(expected, m.resting[at].cancelled())
		m.resting = slices.Delete(m.resting, at, at+1)
	}
	return expected
}

// followDays goes through the changes of day up to a command, and returns the others. Day orders
// end while the market is closed, and the next day takes over the present ids of the orders that
// stay.
func (m *model) followDays(days []dayChange, index uint64) ([]dayChange, error) {
	for ; len(days) > 0 && days[0].closes <= index; days = days[1:] {
		for i := range m.resting {
			m.resting[i].condemned = m.resting[i].condemned || m.resting[i].tif == book.Day
		}
		m.closed = index <= days[0].opens
		if m.closed {
			break
		}
		clear(m.names)
		for _, r := range m.resting {
			m.name(r.owner)
			if r.tif == book.Day {
				return nil, fmt.Errorf("command %d opens a day, and the day order %s has not ended", days[0].opens,
					trader.Text(r.owner.id))
			}
		}
	}
	return days, nil
}
