package server

import (
	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/config"
)

// leadership is what a leader does besides passing commands on: it brings the market to its
// configured start, and begins the days. Everything it wants done becomes a command. The loop's
// own.
type leadership struct {
	active bool // this replica leads, and its state is current
	clock  clockWatch
	// ready: the market's start is complete, and clients' commands are taken. amongGateways: a
	// stream is or was open during this leadership (serving.go).
	ready, amongGateways bool
	records              takenRecords
	queue                []book.Command // to be proposed before anything from the inbox
	// asked is the market's index when all that was queued for its start or the day's end is
	// applied: until then more seems to be missing than is.
	asked uint64
	// refused are the symbols that the market would not list.
	refused []book.ClientID
	// editor may change the reference data; nil: nobody has asked.
	editor *editor
	// takesFile: the market's start waits for the leader's own file. proposedFile: see awaitsFile.
	takesFile, proposedFile bool
	day                     dayWatch
	founding                founding
	phases                  phaseWatch
	// changesDay: a NewDay is proposed and not applied. No client's command may come behind it
	// until the new day has begun (book.Market.Opening).
	changesDay bool
	idsSaid    bool // the log says that ids cannot go to the disk
}

// begin starts a leadership: nothing of an earlier one counts.
func (l *leadership) begin() {
	*l = leadership{active: true, queue: l.queue[:0]}
}

// end stops it.
func (l *leadership) end(r *Replica) {
	*l = leadership{queue: l.queue[:0]}
	r.ids.again.Drop()
	r.stopServingAsLeader()
}

// take gives the leader's own next command, for an entry that will have a time of day.
func (l *leadership) take(r *Replica, wall int64, c *book.Command) bool {
	if len(l.queue) == 0 && wall/phasesEvery != l.phases.looked {
		l.watchPhases(r, wall)
	}
	if len(l.queue) == 0 {
		return false
	}
	*c = l.queue[0]
	if c.Kind == book.NewDay {
		l.changesDay = true
		l.chooseResets(r, c)
	}
	if len(l.queue) > 1 {
		l.queue = l.queue[1:] // not copied: it may have thousands of listings
	} else {
		l.queue = l.queue[:0]
	}
	return true
}

// tend looks after the market's start and the sessions.
func (l *leadership) tend(r *Replica, now int64) {
	if !l.active || len(l.queue) > 0 || r.market.Index() < l.asked || l.changesDay || r.market.Opening() {
		return
	}
	if !l.ready {
		if r.host.newest && r.market.Behaviour() < int(book.KnownBehaviour()) {
			l.queue = append(l.queue, book.Command{Kind: book.RaiseBehaviour, Code: book.KnownBehaviour(),
				ClientID: clientID(r.outbox.FeedSession())})
			l.asked = r.market.Index() + 1
			return
		}
		if l.starts(r, now) {
			return
		}
		if !planted("gateways open before the day that is due") && l.beginDueDay(r, now) {
			return
		}
		l.ready = true
		r.serveAsLeader()
	}
	if phase := r.market.Phase(); phase == 'M' || phase == 'E' {
		l.queue = admin.EndOfDay(r.market, l.queue)
		l.asked = r.market.Index() + uint64(len(l.queue))
	}
	if next := r.market.NextDay(); next != "" && r.market.Unfinished() == 0 {
		// the day's orders have ended; what else was asked for is known
		l.queue = append(l.queue, admin.NewDay(next, false))
		return
	}
	if !r.wantsStream() {
		l.queue = r.entry.Absences(now, l.queue)
	}
	l.watchIDs(r)
	if !l.beginDueDay(r, now) {
		l.watchRules(r, now)
	}
}

// starts takes the next step of the market's start, and tells whether there was one. A new cluster
// settles its rules first, because they decide how reference data is added.
func (l *leadership) starts(r *Replica, now int64) bool {
	if r.market.Phase() == 0 {
		l.founding.due = true
		l.queue = append(append(l.queue, foundingBounds(r)...), book.Command{Kind: book.SystemEvent, Code: 'O'})
	} else if l.awaitsFirstRules(r, now) || l.awaitsFile(r) {
		return true
	} else {
		l.queue = start(l.toAdd(*r.cfg, r.market), r.market, l.queue)
	}
	l.asked = r.market.Index() + uint64(len(l.queue))
	return len(l.queue) > 0
}

// start lists what is missing between the market's state and its configured start, in order: start
// of messages, directory, system hours, market hours; or what is missing of a day's end that was
// begun. A leader that died in the middle is followed by one that goes on where it stopped.
func start(cfg *config.Config, m *book.Market, q []book.Command) []book.Command {
	phase := m.Phase()
	event := func(code byte) { q = append(q, book.Command{Kind: book.SystemEvent, Code: code}) }
	if phase == 0 {
		event('O')
	}
	for _, i := range cfg.Instruments {
		if _, listed := m.InstrumentBySymbol(i.Symbol); !listed {
			q = appendListing(q, m, i)
		}
	}
	for _, p := range cfg.Participants {
		if _, known := m.ParticipantByName(p); !known {
			q = append(q, book.Command{Kind: book.AddParticipant, ClientID: clientID(p)})
		}
	}
	entry := orderEntry(cfg)
	q = entry.MissingSessions(m, q)
	if phase == 0 || phase == 'O' {
		event('S')
	}
	if phase == 0 || phase == 'O' || phase == 'S' {
		event('Q')
	}
	if phase == 'M' || phase == 'E' {
		q = admin.EndOfDay(m, q)
	}
	if phase == 'C' && m.FeedSession() != "" && config.FollowsSession(cfg.FeedSession, m.FeedSession()) {
		// the replicas were stopped after the day, and configured for the next one
		q = append(q, admin.ScheduledDay(cfg.FeedSession))
	}
	return q
}

func clientID(s string) (id book.ClientID) {
	copy(id[:], s)
	return id
}
