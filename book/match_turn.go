package book

import (
	"exchange/book/internal/clientid"
	"exchange/book/internal/levels"
	"exchange/internal/planted"
)

// From TurnsBehaviour on, a request that meets a busy instrument waits for its turn:
//
//  1. waitsForTurn consumes its sequence number, counts it against the rate, and keeps the command
//     (match_waiting.go). Nothing else is checked, and nothing is answered.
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
	if !m.rules.takesTurns() || !mayWaitInLine(c.Kind) || planted.Bug("a new order passes the backlog") {
		return false
	}
	m.freeNumber()
	if !m.isNextRequest() {
		return false
	}
	r := waitingRequest{Command: *c, index: m.counters.index, details: m.sessionOf().Details}
	if named := m.waiting.named(c.Session, &c.OrigID); named != nil && m.mayCancel(named) {
		m.cancelAtOnce(named)
		return true
	}
	if !m.findPlace(&r) {
		return false
	}
	if m.waiting.hasShare(m.sessionOf().Participant, &m.shares) {
		return m.refuseToWait(&r)
	}
	m.consumeNumber()
	if m.hasRate(c.Session) && (c.Kind == Enter || c.Kind == Replace) {
		why, _ := m.accountOf(c.Session).countRate(m.counters.time)
		r.overRate = why != NoReason
	}
	kept := r // only a request that waits is allocated
	m.addWaiting(&kept)
	m.shortenLine(r.instrument)
	return true
}

// freeNumber lets an OUCH request use the number of a waiting Replace whose order has ended. Such a
// Replace does nothing, and the client may know that from the order's last report.
func (m *Market) freeNumber() {
	c := m.cmd
	if c.Protocol != OUCH || c.InSeq == 0 || m.connection() == nil {
		return
	}
	r := m.waiting.named(c.Session, &c.ClientID)
	if r != nil && r.Kind == Replace && r == firstOf(m.waiting.byChain[r.chain]) && m.open(&r.OrigID) == 0 {
		m.execute(r, false)
	}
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

// findPlace reports whether the command has to wait, and gives it its line and its chain if so.
// Whatever names the id of a waiting request waits behind it, even if its answer is certain to be a
// reject: the book does not know that id yet, so an answer now would deny the order.
func (m *Market) findPlace(r *waitingRequest) bool {
	c := m.cmd
	before := m.requestBefore()
	if before == nil {
		return c.Kind == Enter && m.orderWaits(r) || c.Kind != Enter && m.requestWaits(r)
	}
	r.instrument, r.chain = before.instrument, before.chain
	if c.Kind == Status {
		r.chain = 0
	} else if !m.hasNewID() {
		r.chain, r.Reason = 0, DuplicateClientID
	}
	return true
}

// requestBefore returns the waiting request whose id the command names, or uses again; nil: there
// is none.
func (m *Market) requestBefore() *waitingRequest {
	c := m.cmd
	if c.Kind != Enter && (c.Kind != Status || c.Code != StatusOfAll) {
		if named := m.waiting.named(c.Session, &c.OrigID); named != nil || c.Kind == Status {
			return named
		}
	}
	if c.Kind == Status || c.ClientID[0] == NumberedID {
		return nil
	}
	return m.waiting.named(c.Session, &c.ClientID)
}

// orderWaits is findPlace for an Enter. An order does not wait if its answer is certain, or depends
// on ids that were recalled for this command alone.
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

// hasNewID reports whether neither the book nor a waiting request has the command's own id.
func (m *Market) hasNewID() bool {
	c := m.cmd
	return m.ids.Look(c.Session, c.ClientID.raw()).State == clientid.NeverSeen &&
		(c.ClientID[0] == NumberedID || m.waiting.named(c.Session, &c.ClientID) == nil)
}

// repeatsEarlierDay reports whether an Enter is sent again, and was accepted on an earlier day.
func (m *Market) repeatsEarlierDay() bool {
	if m.cmd.Protocol == Web {
		return m.pastOutcome(&m.cmd.ClientID) != nil
	}
	return m.cmd.Flags&PossResend != 0 && m.repeatsPastOrder()
}

// requestWaits is findPlace for a request about an open order. The requests about one order keep
// their order, except for a cancel.
func (m *Market) requestWaits(r *waitingRequest) bool {
	c := m.cmd
	if c.cancelsWhole() || c.Kind == Status && c.Code == StatusOfAll || c.Kind != Status && !m.hasNewID() ||
		c.Reason != NoReason && c.Protocol != OUCH {
		return false
	}
	slot, _ := m.named()
	if slot == 0 {
		return false
	}
	o := m.order(slot)
	r.instrument = o.Instrument
	follows := len(m.waiting.byChain[o.ID]) != 0
	if c.Kind == Status {
		return follows && len(m.Forgotten()) == 0
	}
	r.chain = o.ID
	if c.Kind == Replace && len(m.Forgotten()) != 0 {
		r.OrigID = o.Name // an older id may have been recalled for this command alone
	}
	return follows || m.hasLine(o.Instrument) && !m.reduces(c, slot)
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

// mayCancel reports whether the command is a Cancel that is sure to end the order of a waiting
// request. A Cancel that would be refused has to wait, or it would take the order out of its line.
func (m *Market) mayCancel(named *waitingRequest) bool {
	c, first := m.cmd, firstOf(m.waiting.byChain[named.chain])
	if !c.cancelsWhole() || c.Reason != NoReason || !m.hasNewID() || c.ClientID[0] == NumberedID && !m.numbers() {
		return false
	}
	kind := first.kind()
	if c.Protocol == Web {
		kind.Side = uint8(c.Side) // a cancel over REST names no side
	}
	return first.Kind != Enter || !c.differs(&m.ref, kind, 0)
}

// cancelAtOnce executes such a Cancel. The oldest waiting request about the order has an id that
// leads to it.
func (m *Market) cancelAtOnce(named *waitingRequest) {
	first := firstOf(m.waiting.byChain[named.chain])
	if first.Kind == Enter {
		m.execute(first, true)
	}
	c := m.instead(Cancel)
	switch {
	case first.Kind == Enter:
		c.OrigID = first.ClientID
	case first.namesByOrderID():
		c.OrigID = ClientID{}
		c.SetOrderID(first.OrderID())
	default:
		c.OrigID = first.OrigID
	}
	m.dispatch()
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
	for {
		next := firstOf(m.waiting.byChain[id])
		if next == nil || next.Reason == NoReason && !m.reduces(&next.Command, slot) {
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

// waitsForClose reports whether an on-close order waits in an instrument's line.
func (m *Market) waitsForClose(number uint16) bool {
	for r := m.venue.of[number].backlog.line.first; r != nil; r = r.links[ofInstrument].behind {
		if r.Kind == Enter && r.TIF == OnClose {
			return true
		}
	}
	return false
}
