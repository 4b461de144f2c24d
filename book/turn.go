package book

import (
	"exchange/book/internal/clientid"
	"exchange/book/internal/levels"
)

// From TurnsBehaviour on, a request that meets a busy instrument waits for its turn:
//
//  1. waitsForTurn consumes its sequence number, counts it against the rate, and keeps the command
//     (waiting.go). Nothing else is checked, and nothing is answered.
//  2. When the work in front of it is done, serve executes the command as if it had just come. So
//     the request never sees a book that is half swept.
//
// A request that withdraws or protects does not wait: a cancel, a mass cancel, a reduction. If it
// means an order that waits itself, it keeps that order from trading:
//
//   - A cancel or a sweep has the order accepted at once, but not matched, and then ends it.
//   - A reduction waits behind the order, and is made between its acceptance and its matching.

// turn is the waiting request that is being executed.
type turn struct {
	// request is nil outside a turn.
	request *waitingRequest
	// unmatched: the order is accepted, and then stays in the queue Arrived. slot is that order.
	unmatched bool
	slot      uint32
}

// queues reports whether the command's order goes into the queue Arrived, and is not matched now.
func (m *Market) queues(instrument uint16) bool {
	if m.turn.request != nil {
		return m.turn.unmatched
	}
	return m.busy(instrument)
}

// queue puts the command's order into the queue Arrived.
func (m *Market) queue(slot uint32, minimum uint32, untriggered bool) {
	m.enqueue(slot, levels.Arrived, minimum, untriggered)
	if m.turn.request != nil {
		m.turn.slot = slot
	}
}

func mayWaitInLine(kind CommandKind) bool {
	return kind == Enter || kind == Replace || kind == Reduce || kind == Cancel || kind == Status
}

// waitsForTurn keeps the command if it has to wait, and reports whether nothing more is to be done
// with it now. It may put a changed copy in the command's place.
func (m *Market) waitsForTurn() bool {
	c := m.cmd
	if !m.rules.takesTurns() || !mayWaitInLine(c.Kind) || c.Reason != NoReason && c.Protocol != OUCH ||
		!m.isNextRequest() || planted("a new order passes the backlog") {
		return false
	}
	r := waitingRequest{Command: *c, index: m.counters.index, details: m.sessionOf().Details}
	if c.Kind == Enter && !m.orderWaits(&r) || c.Kind != Enter && !m.requestWaits(&r) {
		return false
	}
	if m.waiting.hasShare(m.sessionOf().Participant, &m.shares) {
		return m.refuseToWait()
	}
	m.consumeNumber()
	if m.hasRate(c.Session) && r.givesID() {
		why, _ := m.accountOf(c.Session).countRate(m.counters.time)
		r.overRate = why != NoReason
	}
	kept := r // only a request that waits is allocated
	m.addWaiting(&kept)
	m.shortenLine(r.instrument)
	return true
}

// isNextRequest reports whether the command's session takes it: it comes from the present
// connection under the right number, or has a valid key. It makes no event.
func (m *Market) isNextRequest() bool {
	c, s := m.cmd, m.sessionOf()
	switch {
	case s == nil || (c.Protocol == Web) != s.IsWeb() || (c.Protocol == OUCH) != s.IsOUCH():
		return false
	case s.IsWeb():
		return (c.Kind == Enter || c.Kind == Cancel) && m.hasValidKey(s.Participant)
	case m.connection() == nil:
		return false
	case s.IsFIX():
		return c.InSeq == 0 || c.InSeq == s.NextIn
	case c.Kind == Cancel || c.Kind == Reduce:
		return c.InSeq == 0
	}
	channel := c.ClientID.Channel()
	return c.Kind != Status && c.InSeq >= m.NextNumber(c.Session, channel) &&
		c.InSeq == uint64(c.ClientID.Number()) && !c.entryDisabled(s) &&
		(channel == 0 || m.sessions.OpenChannels(s))
}

// consumeNumber uses up the sequence number of a command that isNextRequest.
func (m *Market) consumeNumber() {
	if c := m.cmd; c.InSeq != 0 && c.Protocol != Web {
		*c.nextNumber(m.sessionOf()) = c.InSeq + 1
	}
}

// orderWaits reports whether an Enter waits, and gives it its place if so. An order does not wait
// if its answer is certain, or depends on ids that were recalled for this command alone.
func (m *Market) orderWaits(r *waitingRequest) bool {
	c := m.cmd
	if c.Reason != NoReason || !m.ref.Has(c.Instrument) || !m.hasLine(c.Instrument) {
		return false
	}
	r.instrument, r.chain = c.Instrument, chainOfWaiting(r.index)
	return m.hasNewID() && !m.repeatsEarlierDay()
}

// hasLine reports whether new requests wait in an instrument. Those that come after the end of a
// call was due are refused, or the auction would never begin.
func (m *Market) hasLine(instrument uint16) bool {
	v := m.venue.of[instrument]
	return m.busy(instrument) && !v.frozen() && !v.deferred.due
}

func (m *Market) hasNewID() bool {
	return m.ids.Look(m.cmd.Session, m.cmd.ClientID.raw()).State == clientid.NeverSeen
}

// repeatsEarlierDay reports whether an Enter is sent again, and was accepted on an earlier day.
func (m *Market) repeatsEarlierDay() bool {
	if m.cmd.Protocol == Web {
		return m.pastOutcome(&m.cmd.ClientID) != nil
	}
	return m.cmd.Flags&PossResend != 0 && m.repeatsPastOrder()
}

// requestWaits reports whether a request about an order waits, and gives it its place if so. The
// requests about one order keep their order, except for a cancel.
func (m *Market) requestWaits(r *waitingRequest) bool {
	c := m.cmd
	if !m.hasNewID() && c.Kind != Status {
		return false
	}
	if before := m.waiting.named(c.Session, &c.OrigID); before != nil {
		r.instrument, r.chain = before.instrument, before.chain
		if c.Kind == Status {
			r.chain = 0
			return c.Code != StatusOfAll
		}
		return !c.cancelsWhole() || !m.cancelAtOnce(before)
	}
	if c.Kind == Status || c.cancelsWhole() {
		return false
	}
	slot, _ := m.named()
	if slot == 0 {
		return false
	}
	o := m.order(slot)
	r.instrument, r.chain = o.Instrument, o.ID
	if c.Kind == Replace && len(m.Forgotten()) != 0 {
		r.OrigID = o.Name // an older id may have been recalled for this command alone
	}
	return len(m.waiting.byChain[o.ID]) != 0 || m.hasLine(o.Instrument) && !m.reduces(c, slot)
}

// cancelsWhole reports whether a request is a Cancel that leaves nothing of its order.
func (c *Command) cancelsWhole() bool {
	return c.Kind == Cancel && (c.Protocol != OUCH || c.Qty == 0)
}

// reduces reports whether a request about an open order can only lower its quantity.
func (m *Market) reduces(c *Command, slot uint32) bool {
	if c.Kind != Replace || c.Protocol == OUCH {
		return c.Kind != Replace
	}
	command, copied := m.cmd, m.request
	defer func() { m.cmd, m.request = command, copied }()
	m.cmd = c
	m.complete(slot, nil)
	is := m.orders.present(slot)
	w, why := m.wanted(slot, is)
	w.tif, w.expire = is.tif, is.expire
	o, total := m.order(slot), m.cmd.Qty
	keepsPlace := why == NoReason && w == is && c.Flags&Requeue == 0
	return total >= 1 && (total <= int64(o.cum()) || total < int64(o.Qty) && keepsPlace)
}

// cancelAtOnce prepares a Cancel that names its order by the id of a waiting request, so that the
// Cancel finds the order. It returns false for a Cancel that would be refused: that one has to
// wait, or it would take the order to the front of the line.
func (m *Market) cancelAtOnce(named *waitingRequest) bool {
	c, first := m.cmd, firstOf(m.waiting.byChain[named.chain])
	if first.Kind != Enter { // the order is open, and the oldest request about it knows it
		c = m.instead(Cancel)
		c.OrigID = first.OrigID
		if first.namesByOrderID() {
			c.SetOrderID(first.OrderID())
		}
		return true
	}
	ids, kind := m.ids.Look(c.Session, c.ClientID.raw()), first.kind()
	if c.Protocol == Web {
		kind.Side = uint8(c.Side) // a cancel over REST names no side
	}
	if c.Reason != NoReason || ids.Numbered && !m.numbers() || c.differs(&m.ref, kind, 0) {
		return false
	}
	key := keyOf(first.Session, &first.ClientID)
	for _, r := range append([]*waitingRequest(nil), m.waiting.byID[key]...) {
		if r.Kind == Enter {
			m.execute(r, true)
		}
	}
	m.instead(Cancel).OrigID = first.ClientID
	return true
}

// refuseToWait refuses a request that is past its participant's share of the waiting requests. It
// reports whether the request is answered. OUCH cannot refuse a reduction, so that cancels the
// order.
func (m *Market) refuseToWait() (answered bool) {
	switch c := m.cmd; {
	case c.Protocol != OUCH:
		m.instead(c.Kind).Reason = ShareOfWaitingFull
		return false
	case c.Kind == Enter || c.Kind == Replace:
		m.refuseNumber(m.sessionOf(), ShareOfWaitingFull)
		return true
	}
	c := m.instead(Cancel)
	c.Qty, c.Code, c.Reason = 0, 0, NoReason
	if named := m.waiting.named(c.Session, &c.OrigID); named != nil {
		m.cancelAtOnce(named)
	}
	return false
}

// shortenLine spends the steps that the command has earned on the line, if only that is left of a
// backlog. So a line shrinks however fast requests come.
func (m *Market) shortenLine(number uint16) {
	b := &m.venue.of[number].backlog
	if b.prices > 0 || b.retry != [2]bool{} || m.orders.firstQueued(number) != 0 {
		return
	}
	saved := max(m.work.left-m.work.command, 0)
	m.work.left -= saved
	done := m.workOff(number)
	m.work.left += saved
	if done {
		m.endBacklog(number)
	}
}

// serve gives the first request of a line its turn, and reports whether the backlog can go on.
func (m *Market) serve(number uint16, r *waitingRequest) bool {
	if !m.work.affords(m.work.fill) {
		return false
	}
	m.work.looked++
	if m.reference.sessions[r.Session].closed { // it was removed, and can get no answer
		m.removeWaiting(r)
		return true
	}
	m.venue.of[number].backlog.parts = 0
	chain := m.waiting.byChain[r.chain]
	mayBeReduced := r.givesID() && len(chain) > 1 && (chain[1].Kind != Replace || r.Protocol != OUCH)
	if slot := m.execute(r, mayBeReduced); slot != 0 {
		m.reduceAndMatch(slot)
	}
	m.work.complete(m.work.fill)
	return m.orders.Of(number)[levels.Paused].Best == 0
}

// reduceAndMatch makes the reductions that wait behind an order which was accepted and is not
// matched yet. Then it lets the order come in.
func (m *Market) reduceAndMatch(slot uint32) {
	o := m.order(slot)
	id, session := o.ID, o.Session
	for range reductionsAtOnce {
		next := firstOf(m.waiting.byChain[id])
		if next == nil || !m.reduces(&next.Command, slot) {
			break
		}
		name := o.Name
		m.execute(next, false)
		isOpen := m.orders.Find(session, &name) == slot || m.orders.Find(session, next.ClientID.raw()) == slot
		if !isOpen || !m.orders.queued(o) {
			return
		}
	}
	a := m.matching.arrivalOf(o)
	m.withdraw(slot)
	m.comeIn(slot, a.minimum, a.untriggered)
}

// reductionsAtOnce bounds the work of reduceAndMatch. Further reductions have turns of their own.
const reductionsAtOnce = 4

// execute takes a request out of its line, and executes it in the place of the command. If the
// request's order is to stay unmatched and was accepted, execute returns its slot.
func (m *Market) execute(r *waitingRequest, unmatched bool) (slot uint32) {
	m.removeWaiting(r)
	m.endRequest()
	command, copied, revised, sizing, outer := m.cmd, m.request, m.revised, m.sizing, m.turn
	s := &m.sessions.All[r.Session]
	details, orders := s.Details, m.counters.order
	m.cmd, m.turn, s.Details = &r.Command, turn{request: r, unmatched: unmatched}, r.details
	if m.ref.Revised {
		m.followRevision()
	}
	if r.Protocol == OUCH && r.InSeq != 0 {
		m.executeNumbered(r)
	} else {
		m.dispatch()
	}
	m.endRequest()
	if r.Kind == Enter && m.counters.order != orders {
		m.waiting.rechain(r.chain, m.counters.order)
	}
	slot = m.turn.slot
	m.cmd, m.request, m.revised, m.sizing, m.turn, s.Details = command, copied, revised, sizing, outer, details
	return slot
}

// endRequest finishes what belongs to the command, before another one takes its place.
func (m *Market) endRequest() {
	m.keepReports()
	m.chargeDetails()
}

// executeNumbered executes an OUCH request that has a UserRefNum. A Replace that fails may leave
// its number free, as long as the client has used no higher one.
func (m *Market) executeNumbered(r *waitingRequest) {
	next := r.nextNumber(&m.sessions.All[r.Session])
	reached := *next
	*next = r.InSeq
	m.dispatch()
	if r.Kind == Enter || reached != r.InSeq+1 {
		*next = reached
	}
}

// acceptSwept has the waiting orders that a sweep means accepted, so that the sweep ends them. The
// sweeps of a phase or of the day need not: such an order is rejected at its turn.
func (m *Market) acceptSwept(s *sweep) {
	firms := m.waiting.ofFirm
	if s.whose > ofAll || planted("a waiting order outlives its mass cancel") {
		return
	} else if s.whose != ofAll {
		firms = firms[m.firmOf(s):][:1]
	}
	for i := range firms {
		for r, behind := firms[i].first, (*waitingRequest)(nil); r != nil; r = behind {
			behind = r.links[ofFirm].behind
			m.work.looked++
			if r.Kind == Enter && m.meansWaiting(s, r) {
				m.execute(r, true)
			}
		}
	}
}

// meansWaiting is means for an order that waits for its turn.
func (m *Market) meansWaiting(s *sweep, r *waitingRequest) bool {
	var o order
	o.Kind, o.Name = r.kind(), *r.ClientID.raw()
	o.Instrument = m.ref.Current(r.instrument)
	if !m.selects(s, &o) {
		return false
	}
	return s.only != onlyAccount || r.Conditions&Described != 0 && hasAccount(m.details.fields(r.details), &s.pattern)
}

// waitsForClose reports whether an on-close order waits in an instrument's line.
func (m *Market) waitsForClose(number uint16) bool {
	for r := m.venue.of[number].backlog.line.first; r != nil; r = r.links[ofInstrument].behind {
		if r.Kind == Enter && r.TIF == OnClose {
			return true
		}
	}
	return false
}
