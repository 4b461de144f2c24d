package server

import (
	"sync/atomic"
	"time"

	"exchange/book"
	"exchange/internal/planted"
	"exchange/internal/server/leader"
	"exchange/internal/server/peers"
)

// forLeader returns what the leader's duties have of this replica.
func (r *Replica) forLeader() leader.Replica {
	return leader.Replica{
		Config: r.cfg, Log: r.log, Market: func() *book.Market { return r.market },
		MarketSession: func() string { return r.outbox.FeedSession() },
		Monotonic:     r.host.monotonic, Wall: r.host.wall, ClocksAgree: func() bool { return r.clock.Agreed() },
		LastTime: r.timeOfLog, AppliedAt: func() int64 { return r.loop.Progress().AppliedAt },
		Peers: func() *peers.Monitor { return r.peers }, Plan: func() *peers.Plan { return r.plan },
		NewestRules: r.host.newest, Secret: r.host.secret,
		FileFollowed: &r.file.followed, UnwatchedFile: r.file.unwatched,
		Opened: r.serveAsLeader, AppendChores: r.appendChores, SetTimeZones: r.entry.Directory().SetTimeZones,
		CancelOnDisconnect: r.entry.CancelOnDisconnect, TakeOverCancel: r.entry.TakeOverCancel, Fail: r.fail,
	}
}

// appendChores appends what order entry and the store of older ids want from a leader.
func (r *Replica) appendChores(now int64, queue []book.Command) []book.Command {
	if !r.wantsStream() {
		queue = r.entry.Absences(now, queue)
	}
	return r.appendIDSteps(queue)
}

// Lead begins to lead: the state is current.
func (r *Replica) Lead() {
	r.keepAwake.Expects(r.host.monotonic())
	r.orderTimes.Begin()
	r.intake, r.ids.warned = takenRecords{}, false
	r.lead = awaitedLead{due: true, since: r.host.monotonic()}
	r.beginToLead()
}

// awaitedLead is a leadership that has not begun to propose.
type awaitedLead struct {
	due   bool
	since int64 // monotonic ns
	// rulesKnown is set when the other replicas have said which rules they know; nil: they were not
	// asked.
	rulesKnown *atomic.Bool
}

// readingsTimeout is how long a leader waits for the clocks of the other voters, ns.
const readingsTimeout = int64(10 * time.Second)

// beginToLead starts the leader's duties, unless something has to be known first. The first command
// must have the time of a majority, because the market's time does not go back by itself.
func (r *Replica) beginToLead() {
	if r.clock != nil {
		r.clock.Review(r.marketTime(), r.host.monotonic()-r.lead.since > readingsTimeout)
		if !r.clock.Known() {
			return
		}
	}
	if r.awaitsRulesOfMark() {
		return
	}
	r.lead = awaitedLead{}
	r.lastTime = r.market.Time()
	r.leader.Begin(r.missingHistoryMark()...)
}

func (r *Replica) marketTime() peers.MarketTime {
	return peers.TimeOf(r.market.Time(), r.market.Behaviour(), r.host.steady())
}

// followSetTime gives a follower the time that an operator has just set. Otherwise it would bring
// the old time back if it became the leader before it had read the clocks again.
func (r *Replica) followSetTime() {
	switch {
	case r.clock == nil || r.leader.Active():
	case r.peers == nil:
		r.clock.TimeWasSet(r.marketTime().Last)
	default:
		r.peers.TimeWasSet(r.marketTime().Last)
	}
}

// timeOfLog returns the time of the last command that this replica has proposed or applied, ns
// since the Unix epoch.
func (r *Replica) timeOfLog() int64 {
	if r.leader.Active() {
		return r.lastTime
	}
	return r.market.Time()
}

// Follow ends a leadership.
func (r *Replica) Follow(string) (keep bool) {
	r.leader.End()
	r.lead = awaitedLead{}
	r.intake = takenRecords{}
	r.ids.again.Drop()
	r.stopServingAsLeader()
	return true
}

// Propose encodes what waits, stamped with the leader's time: from here on, time is data.
func (r *Replica) Propose(now int64, dst []byte, room int) []byte {
	if r.lead.due {
		return dst
	}
	r.sendRequests()
	before, end, wall := len(dst), len(dst)+room, r.host.wall()
	closed := r.leader.AwaitsDay(r.market)
	most, lastStart := r.cfg.Limits.BatchCommands, end-book.MaxCommandLen-book.MaxAddedLen()
	for n := 0; n < most && len(dst) <= lastStart; n++ {
		var q request
		if r.leader.Take(wall, &r.taken[0]) {
			q.commands = r.taken[:]
			if book.SetsTime(&r.taken[0]) {
				r.lastTime = wall
			}
		} else if closed && !planted.Bug("records are taken while the day changes") || r.leader.AwaitsClocks() ||
			r.outbox.Full() || !r.takeClients(end-len(dst)-r.intake.reserved(), &q) {
			break
		}
		if n == 0 { // an entry's commands are sequenced at one moment
			r.lastTime = max(r.lastTime, wall)
		}
		dst = r.appendRequest(dst, &q)
		if len(q.commands) > 0 && r.endsTurn(&q.commands[len(q.commands)-1]) {
			break
		}
	}
	if r.leader.OfferPiece(len(dst) == before, &r.taken[0]) {
		r.lastTime = max(r.lastTime, wall)
		dst = r.appendRequest(dst, &request{commands: r.taken[:]})
	}
	dst = r.appendOffsets(dst)
	r.ids.queue.Look()
	if len(dst) > before {
		r.orderTimes.Propose(now)
	}
	return dst
}

// appendRequest appends a request's commands with the entry's time.
func (r *Replica) appendRequest(dst []byte, q *request) []byte {
	if len(q.encoded) > 0 {
		dst = append(dst, q.encoded...)
		book.EncodedCommand(dst[len(dst)-len(q.encoded):]).SetTime(r.lastTime)
	}
	for i := range q.commands {
		c := &q.commands[i]
		c.Time = r.lastTime
		r.entry.Admit(c)
		r.market.Restrict(c)
		dst = c.AppendTo(dst)
	}
	return dst
}

// endsTurn reports whether a command is long. It takes a whole entry then, so its firm lets the
// other firms in the inbox have as many turns as an entry has commands.
func (r *Replica) endsTurn(c *book.Command) bool {
	if !r.isLong(c) {
		return false
	}
	if c.Session != 0 && c.Kind != book.CancelSession {
		r.entry.SitOut(c.Session, r.cfg.Limits.BatchCommands)
	}
	return true
}

// isLong reports whether a command looks at many orders: an entry has one of those, so that a turn
// is not longer than it has to be. A request that has no work is not long.
func (r *Replica) isLong(c *book.Command) bool {
	switch c.Kind {
	case book.CancelSession, book.Tick, book.NewDay, book.SystemEvent, book.SealIDs, book.SetPhase, book.CallTimer:
		return true
	case book.MassCancel:
		return c.Reason == book.NoReason && r.mayFindOrders(c)
	case book.Status:
		return c.Code == book.StatusOfAll && c.Reason == book.NoReason && r.mayFindOrders(c)
	case book.SessionMessage:
		return c.Protocol == book.OUCH && c.Code == book.OUCHMassCancel && r.mayFindOrders(c)
	}
	return false
}

// mayFindOrders is false if the firm that asks for many orders has none. The market may not have
// applied the firm's newest orders yet, but those are few.
func (r *Replica) mayFindOrders(c *book.Command) bool {
	m := r.market
	if c.Session == 0 || int(c.Session) > m.NumSessions() || m.Behaviour() < book.TurnsBehaviour ||
		planted.Bug("every mass cancel ends its entry") {
		return true
	}
	s := m.Session(c.Session)
	if c.Kind == book.Status || c.Instrument == 0 || int(c.Instrument) > m.NumInstruments() {
		return m.Exposure(s.Participant).OpenOrders > 0 || s.Waiting > 0
	}
	return m.Position(s.Participant, c.Instrument).Open != [2]int64{} || s.Waiting > 0
}
