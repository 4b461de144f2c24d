package book

import (
	"math"
	"slices"

	"exchange/book/internal/levels"
	"exchange/book/internal/session"
	"exchange/book/internal/state"
)

// A sweep ends many orders: those that a mass cancel means, those of a session that stayed away, or
// those of a day that is over. Looking at all orders there are may take a second, and nobody is to
// wait for that. So the market is gone through in pieces:
//
//  1. The command that asks for a sweep notes it, and does the first piece: that is all of it where
//     few orders rest.
//  2. Each Tick does another piece. The leader proposes Ticks while Unfinished says so; other
//     commands come between them.
//  3. When every order has been looked at, whoever asked is answered, with the number of those that
//     ended by it.
//
// What is left to be done is part of the state, so a new leader, or a restored market, goes on with
// the next order.
//
// An order that a sweep means is void, and does not trade (order_overdue.go). A request about it ends it
// and comes too late. A stop does not come in, and does not trail. So none ever moves to where the
// sweep has been. Orders that are entered later are not meant.
//
// Under the rules before piecesBehaviour the first piece is always all of it.

// sweep is one request to end orders.
type sweep struct {
	// last is the number of the newest order that it may mean.
	last  uint64
	count int64 // of those that it ended
	// pattern is what an order's id has wherever the pattern is not 0.
	pattern ClientID
	// whose tells what it means: the orders of the session or participant of, or all of them.
	whose sweepScope
	why   Reason
	pass  uint8 // that looks for its orders, from 1; 0: it waits for one
	// instrument and, with OneSide in flags, side are those of the orders; instrument 0: all.
	flags      uint8
	side       Side
	of         uint16
	instrument uint16
	// The answer goes to session, 0: to nobody.
	session uint16
	code    byte
	inSeq   uint64
	id      ClientID
	// action is the number of the operator's action, 0: it is none.
	action uint64
	// From secondDayBehaviour on: only narrows the orders further, and the answer has details.
	only    sweepFilter
	details uint32
}

type sweepFilter uint8

const (
	onlyAccount   sweepFilter = 1 + iota // pattern is the account, and says nothing of the ids
	onlyDayOrders                        // those that do not outlive the day
)

type sweepScope uint8

const (
	ofSession sweepScope = iota
	ofParticipant
	ofAll
	ofDay // those that do not outlive it
	ofPostOnly
	ofAuction // the on-open orders, and the on-close orders that have joined a call
	ofClose   // all on-open and on-close orders
	ofTIF     // those whose time in force is the sweep's code
	sweepScopes
)

const (
	// passes is how many sweeps look through the market at a time, each from its beginning, in
	// turn: a short one does not wait for a long one. Those that come when all are in use wait, and
	// share the next one that is free.
	passes = 8
	// A piece takes pieceSteps steps: one for each order that is looked at, endSteps for one that
	// ends, which also costs its messages. That keeps a piece far below a millisecond.
	pieceSteps = 2048
	endSteps   = 16
	// sweepsPerSession is how many mass cancels of a session may be under way.
	sweepsPerSession = 16
)

// sweeps are those that are not finished.
type sweeps struct {
	asked  []sweep // in the order in which they came
	passes [passes]pass
	// of is by session which passes may mean its orders, as bits.
	of []uint8
	// turn is the pass that went on last, pieces how many pieces Ticks have done.
	turn   uint8
	pieces uint64
	sizes
	firms []uint16 // memory for startPass
}

// sizes are the steps that a piece may take, and that an order takes which is looked at or ended.
// Tests make pieces smaller.
type sizes struct{ piece, look, end int }

// pass is a way through the ladders of all instruments, or of only one: each from the best price to
// the worst.
type pass struct {
	busy             bool
	ladder           uint8
	instrument, only uint16
	next             uint32 // the order that is looked at next, 0: the ladder is done
	nextID           uint64 // that order's id, while a snapshot is read
}

// beforeFirst is the ladder of a pass that begins behind an instrument.
const beforeFirst = levels.AtMarket - 1

func newSweeps(l *Limits) sweeps {
	return sweeps{of: make([]uint8, l.Sessions+1), sizes: sizes{l.EndAtOnce * endSteps, 1, endSteps}}
}

// Unfinished is not 0 while the market has work left that only a Tick continues, and differs after
// each piece of it. The leader proposes a Tick for each.
func (m *Market) Unfinished() (piece uint64) {
	if len(m.sweeps.asked) == 0 && !m.orders.overdue(m.counters.time) && !m.opening.busy && m.ids.Uncarried() == 0 && len(m.venue.working) == 0 &&
		len(m.matching.busy) == 0 {
		return 0
	}
	return m.sweeps.pieces + 1
}

// sweep notes a request and does the first piece of it.
func (m *Market) sweep(s sweep) {
	if m.waiting.len != 0 {
		m.acceptSwept(&s)
	}
	s.last = m.counters.order
	if m.rules.skipsEmptySweeps() && !m.mayFind(&s, s.instrument) {
		m.finishSweep(&s)
		return
	}
	m.sweeps.asked = append(m.sweeps.asked, s)
	k := slices.IndexFunc(m.sweeps.passes[:], func(p pass) bool { return !p.busy })
	if k >= 0 && m.startPass(k) {
		m.goOn(k)
	}
}

// sweepOn does the next piece of all unfinished work.
func (m *Market) sweepOn() { m.pieceOfAll(true) }

// pieceOfAll does the next piece of the pass whose turn it is, of an auction, and of a backlog.
// Unless mayTrade, continuous matching is left out.
func (m *Market) pieceOfAll(mayTrade bool) {
	t := &m.sweeps
	if m.Unfinished() == 0 {
		return
	}
	t.pieces++
	if m.opening.busy {
		m.openOn()
		return
	}
	for range passes {
		t.turn = (t.turn + 1) % passes
		if t.passes[t.turn].busy {
			m.goOn(int(t.turn))
			break
		}
	}
	m.auctionsOn()
	m.matchingOn(mayTrade)
}

// atOnce lets a piece do all that is left: for a point of the day that nothing may come behind.
func (m *Market) atOnce(piece func()) {
	steps, c := m.sweeps.piece, m.cmd
	m.sweeps.piece = math.MaxInt
	piece()
	m.sweeps.piece, m.cmd = steps, c
}

// startPass begins a pass for the sweeps that wait, and reports whether there were any. A firm's
// mass cancels use one pass at a time, so that the others are free for other firms.
func (m *Market) startPass(k int) bool {
	t := &m.sweeps
	p, first := &t.passes[k], true
	*p = pass{busy: true, ladder: beforeFirst}
	t.firms = t.firms[:0]
	for i := range t.asked {
		if s := &t.asked[i]; s.pass != 0 && s.why == UserRequest && m.rules.sharesPasses() {
			t.firms = append(t.firms, m.firmOf(s))
		}
	}
	slices.Sort(t.firms)
	for i := range t.asked {
		if s := &t.asked[i]; s.pass == 0 {
			if _, hasPass := slices.BinarySearch(t.firms, m.firmOf(s)); hasPass && s.why == UserRequest {
				continue
			}
			s.pass = uint8(k + 1)
			t.note(&m.sessions, s)
			if first {
				p.only = s.instrument
			} else if s.instrument != p.only {
				p.only = 0
			}
			first = false
		}
	}
	if p.only != 0 {
		p.instrument = p.only - 1 // whose last ladder is behind it
	}
	if first {
		*p = pass{}
	}
	return !first
}

// note marks the sessions whose orders a sweep may mean.
func (t *sweeps) note(sessions *session.Table, s *sweep) {
	for number := range sessions.All {
		if s.whose >= ofAll || s.whose == ofSession && uint16(number) == s.of || s.whose == ofParticipant && sessions.All[number].Participant == s.of {
			t.of[number] |= 1 << (s.pass - 1)
		}
	}
}

// pieceNow returns how many steps a piece may take.
func (t *sweeps) pieceNow(rules rulesVersion) int {
	if !rules.endsOrdersInPieces() {
		return math.MaxInt
	}
	return t.piece
}

// goOn does a piece of a pass, and answers if it was the last one.
func (m *Market) goOn(k int) {
	t := &m.sweeps
	p, bit, mayBeDone := &t.passes[k], uint8(1)<<k, true
	for left := t.pieceNow(m.rules); left > 0; {
		left -= t.look
		m.work.looked++
		if mayBeDone && m.rules.skipsEmptySweeps() && !m.skipOthers(k) {
			m.endPass(k)
			return
		}
		mayBeDone = false
		if p.next == 0 {
			if !m.orders.nextLadder(&m.ref, p) {
				m.endPass(k)
				return
			}
			mayBeDone = p.next != 0
			continue
		}
		slot := p.next
		if o := m.order(slot); t.of[o.Session]&bit != 0 {
			if s := m.sweepOf(slot, uint8(k+1)); s != nil {
				if m.venue.allocated(&m.orders, slot) {
					return // the pass goes on after the auction's fills
				}
				s.count++
				left -= t.end - t.look
				m.end(slot, s.why, nil) // which takes the pass to the next order
				mayBeDone = true
				continue
			}
		}
		p.next = m.orders.After(slot)
	}
}

// nextLadder takes a pass to the first order of the next ladder; false: there is none.
func (orders *openOrders) nextLadder(ref *catalog, p *pass) bool {
	// Empty ladders of held orders take no step, so a piece ends where it did before they existed.
	for p.ladder++; p.ladder >= levels.AtMarket && p.ladder < levels.Ladders; p.ladder++ {
		if int(p.instrument) < len(ref.Instruments) && orders.Of(p.instrument)[p.ladder].Best != 0 {
			break
		}
	}
	if p.ladder == levels.Ladders {
		p.ladder = 0
		if p.instrument == math.MaxUint16 {
			return false
		}
		p.instrument++
	}
	if int(p.instrument) >= len(ref.Instruments) || p.only != 0 && p.instrument > p.only {
		return false
	}
	p.next = orders.First(&orders.Of(p.instrument)[p.ladder])
	return true
}

// endPass answers those whose orders the pass has looked for. Those that wait get it next.
func (m *Market) endPass(k int) {
	t := &m.sweeps
	t.passes[k] = pass{}
	for number := range t.of {
		t.of[number] &^= 1 << k
	}
	left, waiting := t.asked[:0], false
	for i := range t.asked {
		s := t.asked[i]
		if s.pass != uint8(k+1) {
			left, waiting = append(left, s), waiting || s.pass == 0
			continue
		}
		m.finishSweep(&s)
	}
	t.asked = left
	if waiting {
		m.startPass(k)
	}
}

// finishSweep answers a sweep that has no order left to end.
func (m *Market) finishSweep(s *sweep) {
	m.noteSwept(s)
	if e := m.answerSweep(s, NoReason); e != nil {
		m.keepReport(e)
	}
}

// answerSweep tells whoever asked for a sweep how many orders it has ended, or why it was refused.
// It returns the report, nil if nobody gets one.
func (m *Market) answerSweep(s *sweep, why Reason) *Event {
	if s.action != 0 {
		m.acted(s.action, s.count)
	}
	m.closeRetired(s)
	if s.session == 0 {
		return nil
	}
	e := m.event(MassCancelled)
	e.InSeq, e.ClientID = s.inSeq, s.id
	e.setMassCancelAnswer(massCancelAnswer{scope: s.code, instrument: s.instrument, side: s.side, flags: s.flags, why: why, orders: s.count})
	e.SetDetails(s.details)
	m.send(e, s.session)
	return e
}

// refusesMassCancel reports whether a session has too many mass cancels under way. The end of a day
// waits for all of them, so meanwhile a large market takes none: a firm could keep it from ending.
func (m *Market) refusesMassCancel(session uint16) bool {
	return m.sweeps.countOf(session) >= sweepsPerSession || m.delaysAuction(m.sessions.All[session].Participant) ||
		m.rules.refusesMassCancelAtDayEnd() && (m.phase == EndOfMarketHours || m.phase == EndOfSystemHours || m.day.next != ClientID{}) && m.Resting() > pieceSteps
}

// countOf returns how many sweeps that a session asked for are under way.
func (t *sweeps) countOf(session uint16) (n int) {
	for i := range t.asked {
		if s := &t.asked[i]; s.session == session || s.whose == ofSession && s.of == session {
			n++
		}
	}
	return n
}

// passBy takes the passes that look at an order next to the one behind it: it leaves its place.
func (m *Market) passBy(slot uint32) {
	for k := range m.sweeps.passes {
		if p := &m.sweeps.passes[k]; p.next == slot {
			p.next = m.orders.After(slot)
		}
	}
	if p := &m.carrying; p.next == slot {
		p.next = m.orders.After(slot)
	}
}

// moved has the passes that look at an order next look at the one that stood behind it: the order
// went further back at its price, where they will come to it.
func (t *sweeps) moved(slot, behind uint32) {
	for k := range t.passes {
		if t.passes[k].next == slot {
			t.passes[k].next = behind
		}
	}
}

// ending returns why an open order has to end now, since more is asked of it than to trade: a sweep
// means it, or its time has come. NoReason: it goes on.
func (m *Market) ending(slot uint32) Reason {
	o := m.order(slot)
	if o.Marks&levels.HasTerms != 0 {
		if at := m.orders.Terms(slot).Expire; at != 0 && at <= m.counters.time {
			return Expired
		}
	}
	if s := m.sweepOf(slot, 0); s != nil {
		s.count++
		return s.why
	}
	return NoReason
}

// mayEnd reports whether Market.ending has anything to look at.
func (t *sweeps) mayEnd(o *order) bool { return len(t.asked) > 0 || o.Marks&levels.HasTerms != 0 }

// codeSweeps is the section of what is left to be done with many orders: the pieces done and the
// pass that went on last, the sweeps, their passes, and the day that follows.
func (m *Market) codeSweeps(c *state.Codec) {
	t := &m.sweeps
	c.Values(&t.pieces, &t.turn)
	for i := range state.Each[uint32](c, len(t.asked), math.MaxInt32, "sweeps") {
		s := state.Element(c, &t.asked, i-1)
		c.Values(&s.whose, &s.why, &s.pass, &s.flags, &s.side, &s.code, &s.of, &s.instrument, &s.session,
			&s.last, &s.count, &s.inSeq, &s.action, &s.pattern, &s.id)
		if m.rules.storesSweepDetails() {
			c.Values(&s.only, &s.details)
		}
		if s.whose >= sweepScopes || s.pass > passes || int(s.instrument) >= len(m.ref.Instruments) || int(s.session) >= len(m.sessions.All) {
			c.Fail("sweep %d", i)
		} else if c.Reading && s.pass != 0 {
			m.sweeps.note(&m.sessions, s)
		}
	}
	for k := range t.passes {
		m.orders.codePass(c, &t.passes[k])
	}
	codeFeedSession(c, &m.day.next)
	c.Values(&m.day.reset, &m.opening.busy)
	m.orders.codePass(c, &m.opening.pass)
	c.Values(&m.opening.kept)
}

// codePass has the id of the order that the pass looks at next, 0: none. relink finds its slot.
func (orders *openOrders) codePass(c *state.Codec, p *pass) {
	id := orders.order(p.next).ID
	c.Values(&p.busy, &p.ladder, &p.instrument, &p.only, &id)
	if p.ladder >= levels.Ladders {
		c.Fail("a pass through ladder %d", p.ladder)
	} else if c.Reading {
		p.nextID = id
	}
}
