package book

import (
	"math"

	"exchange/book/internal/clientid"
	"exchange/book/internal/levels"
	"exchange/book/internal/refdata"
	"exchange/book/internal/session"
	"exchange/book/internal/trades"
	"exchange/internal/planted"
)

// Market is the whole state machine. Apply is its only way forward; everything else reads.
type Market struct {
	counters counters
	ref      catalog
	sessions session.Table
	ids      clientid.Store
	past     clientid.Past
	orders   openOrders
	trails   []trails // by instrument
	anchors  anchors
	gateways gateways

	// These parts have their own data and rules, and do not know the market.
	ledger   ledger
	blotters blotters
	delivery delivery
	capture  capture

	// the command's first event whose copies have not been made
	copied     int
	details    *DetailsTable
	sweeps     sweeps
	opening    opening
	operations operations
	record     unfinishedRecord
	schedule   schedule
	reference  reference
	venue      venue
	outage     outage
	apiKeys    apiKeys
	carrying   pass // session_id_seal.go
	work       work
	matching   matching
	waiting    waitingRequests
	turn       turn
	shares     shareSizes
	parts      eventParts
	sizing     sizing

	rules rulesVersion
	phase byte
	day   day

	// cmd is the command being applied, or the last one that was, out where its events go.
	cmd *Command
	out []Event
	// keptUpTo is how many events of out keepReports has seen.
	keptUpTo int
	// saidUpTo is the number of details up to which they are counted for their sessions.
	saidUpTo uint32
	// electedFirst to electedLast (slots, 0: none) are the stops that were reached and come in
	// before the command is done. Before IsolationBehaviour.
	electedFirst, electedLast uint32
	// kept is the trade that was prevented last.
	kept prevented
	// request is what numbered made of the command.
	request Command
	// revised is what followRevision made of it.
	revised Command
	limits  Limits
	// most is how many orders may rest under the rules in force.
	most int
	// fewNodes is half of the price nodes that may be used.
	fewNodes int
	// ahead is what is known of the commands behind the one that is applied.
	ahead       [aheadRing]levels.Ahead
	statusSlots []uint32 // the orders in the answer to a mass status
}

// counters are the numbers given so far, and the day's sums.
type counters struct {
	feed, index               uint64
	time                      int64
	trades                    uint64
	match, order, ref, volume uint64
	stream                    uint64 // rolling hash
	resting                   uint64
	skipped                   uint64 // order ids that new histories have left out
}

// Instrument is what is listed: Symbol, Tick in 1/10,000, Lot in shares, and ITCH's trading State.
type Instrument refdata.Instrument

// NewMarket makes an empty market, its tables touched once so that no command pays for that.
func NewMarket(l Limits) *Market { return makeMarket(l.clamp(), new(Market)) }

// Renewed is an empty market with the limits and in the memory of one that is not used any more.
// Whoever makes large ones again and again needs it: memory that was used and is allocated again is
// written to as a whole.
func (m *Market) Renewed() *Market { return makeMarket(m.limits, m) }

// makeMarket makes a market with the tables of an old one, as far as they fit.
func makeMarket(l Limits, old *Market) *Market {
	m := &Market{
		limits: l, ref: catalog{refdata.New(l.Participants, l.MaxQty)},
		sessions: session.NewTable(l.Sessions, l.Participants, l.Channels), ids: clientid.NewStore(l.ids(), &old.ids),
		orders: openOrders{levels.NewStore(l.Orders, l.PriceNodes, l.Instruments, &old.orders.Store)}, trails: make([]trails, 1),
		details: newDetailsTable(l.ClientIDs), sweeps: newSweeps(&l), rules: firstBehaviour,
		work:      work{workSizes: unbounded},
		waiting:   newWaitingRequests(&l),
		shares:    usualShares,
		parts:     eventParts{from: math.MaxInt},
		ledger:    newLedger(l.Participants),
		delivery:  newDelivery(l.Sessions),
		capture:   newCapture(),
		anchors:   anchors{},
		reference: reference{sessions: make([]sessionEntry, 1), named: map[string]uint16{}, accounts: map[string]uint16{}},
		gateways:  gateways{links: make([]link, l.Sessions+1)},
	}
	m.venue.of = []*tradingDay{{}}
	m.venue.trades.Older = make([]trades.Prices, 1)
	m.bound()
	m.Touch(min(l.Orders, touchedOrders), min(l.ClientIDs, touchedIDs))
	return m
}

// WithoutAssembly does nothing: all matching is in Go. It remains for callers that still use it.
func (m *Market) WithoutAssembly() {}

// begin counts a command.
func (n *counters) begin(c *Command) {
	n.index++
	if c.Time > n.time {
		n.time = c.Time
	}
	if planted.Bug("wall clock in apply") {
		n.time = planted.Clock()
	}
}

// Apply takes the next command and appends what follows from it to out. It allocates only when out
// has to grow.
func (m *Market) Apply(c *Command, out []Event) []Event {
	first := len(out)
	m.counters.begin(c)
	m.work.earn()
	m.cmd, m.out, m.keptUpTo, m.copied = c, out, first, first
	if m.opening.busy && c.Kind != Tick {
		m.atOnce(m.openOn)
	}
	if m.orders.overdue(m.counters.time) && !m.opening.busy {
		m.expire()
	}
	if (c.Kind == SessionMessage || c.Kind == Disconnect) && c.receipt().To != 0 {
		m.takeReceipt()
	}
	if m.ref.Revised && c.Kind != CaptureTrades {
		m.followRevision()
	}
	m.saidUpTo = m.details.next
	switch {
	case len(m.matching.busy) != 0 && m.waitsForTurn():
	case c.Protocol != OUCH && c.Protocol != Web: // as dispatch would, without its call
		m.answer(c.Kind)
	default:
		m.dispatch()
	}
	m.chargeDetails()
	if c.Kind != Recall {
		m.endRecall()
	}
	if len(m.parts.packed) != 0 {
		m.finishParts(c)
		return m.out
	}
	if m.sessions.HasDropCopies() {
		m.copyReports(m.copied)
	}
	m.keepReports()
	m.counters.stream = roll(m.counters.stream, m.counters.time, c, m.out[first:])
	return m.out
}

// dispatch passes the command to the code of its protocol.
func (m *Market) dispatch() {
	switch c := m.cmd; {
	case c.Protocol == OUCH:
		m.answer(m.numbered())
	case c.Protocol == Web && m.rules.hasWebSessions():
		m.webRequest()
	default:
		m.answer(c.Kind)
	}
}

// chargeDetails counts the details that the command has added for its session.
func (m *Market) chargeDetails() {
	added := m.details.next - m.saidUpTo
	if added == 0 {
		return
	}
	m.saidUpTo += added
	if s := int(m.cmd.Session); s < len(m.sessions.All) {
		m.sessions.All[s].Said += added
	}
}

// ApplyAll applies the commands in order, as Apply does. After each one it calls then with the
// command and its events. out is the buffer for events; it is returned, perhaps larger. The
// commands must not change meanwhile.
func (m *Market) ApplyAll(commands []Command, out []Event, then func(*Command, []Event)) []Event {
	return m.applyAll(commands, out, then, m.counters.resting >= aheadFrom && len(commands) >= aheadFewest)
}

func (m *Market) applyAll(commands []Command, out []Event, then func(*Command, []Event), large bool) []Event {
	for i := range commands {
		if large {
			m.lookAhead(commands, i)
		}
		c := &commands[i]
		out = m.Apply(c, out[:0])
		if len(m.parts.packed) != 0 {
			out = m.parts.give(c, out, then)
		} else {
			then(c, out)
		}
	}
	return out[:cap(out)]
}

// answer does what a command of a kind asks for.
func (m *Market) answer(kind CommandKind) {
	switch kind {
	case ListInstrument:
		m.list(&m.cmd.ClientID, m.cmd.Price, m.cmd.Qty)
	case RecordPart:
		m.recordPart()
	case Gateway:
		m.gateway()
	case AddParticipant:
		m.addParticipant()
	case AddSession:
		m.addSession()
	case SystemEvent:
		m.systemEvent()
	case TradingAction:
		m.tradingAction()
	case SetPhase:
		m.setPhase()
	case CallTimer:
		m.callTimer()
	case CaptureTrades:
		m.captureTrades()
	case Enter:
		m.enter()
	case Cancel:
		m.cancel()
	case Replace:
		m.replace()
	case Reduce:
		m.reduce()
	case Logon:
		if !m.refusesRetired() && !m.refusesOldLogon() {
			m.logon()
		}
	case SessionMessage:
		m.sessionMessage()
	case Disconnect:
		m.disconnect()
	case CancelSession:
		m.cancelSession()
	case MassCancel:
		m.massCancel()
	case Status:
		m.status()
	case Describe:
		m.describe()
	case RaiseBehaviour:
		m.raiseBehaviour()
	case NewDay:
		m.nextDay()
	case Operate:
		m.operate()
	case SetBounds:
		m.setBounds()
	case SealIDs:
		m.sealIDs()
	case ForgetIDs:
		m.ids.Forget(m.cmd.InSeq)
	case Recall:
		m.recall()
	case Tick:
		if m.cmd.Code == NewHistory {
			m.beginHistory()
		}
		if m.cmd.Code == setsTime {
			m.setTime()
		}
		if m.cmd.Code == holdsCalls && m.rules.handlesOutages() {
			m.outage.heldUntil = m.cmd.Expire
		}
		// A Tick with a Code has another purpose, and may come before what is due.
		m.pieceOfAll(m.cmd.Code == 0 || !m.rules.tradesOnPlainTicksOnly())
		m.carryOn()
	}
}

// nextEvent appends an event in which anything may be and returns it to be written.
func (m *Market) nextEvent() *Event {
	n := len(m.out)
	if n == cap(m.out) {
		m.out = append(m.out, Event{})[:n]
	}
	m.out = m.out[:n+1]
	return &m.out[n]
}

// event appends an empty event of a kind and returns it to be filled, until the next one.
func (m *Market) event(kind EventKind) *Event {
	e := m.nextEvent()
	e.clear()
	e.Kind, e.Index, e.Time = kind, m.counters.index, m.counters.time
	return e
}

// onFeed gives the event its number on the feed.
func (m *Market) onFeed(e *Event, message byte) {
	m.counters.feed++
	e.Feed, e.FeedSeq = message, m.counters.feed
}

// Index returns how many commands were applied.
func (m *Market) Index() uint64 { return m.counters.index }

// StreamHash returns a rolling hash over every command applied and every event that followed.
func (m *Market) StreamHash() uint64 { return m.counters.stream }

// Phase returns the code of the last SystemEvent, 0 before the first.
func (m *Market) Phase() byte { return m.phase }

// Time returns the time of the latest command, ns since the Unix epoch.
func (m *Market) Time() int64 { return m.counters.time }

// Orders, Trades, Volume count orders accepted, trades and lots traded; Resting is how many orders
// are open.
func (m *Market) Orders() uint64 { return m.counters.order - m.counters.skipped }
func (m *Market) Trades() uint64 { return m.counters.trades }
func (m *Market) Volume() uint64 { return m.counters.volume }
func (m *Market) Resting() int   { return int(m.counters.resting) }

// NextFeedSeq returns the number that the next message of the feed will have.
func (m *Market) NextFeedSeq() uint64 { return m.counters.feed + 1 }

// NumInstruments returns how many numbers instruments have, from 1. Some may be retired
// (InstrumentEntry).
func (m *Market) NumInstruments() int { return m.ref.numInstruments() }

// Instrument returns a listed instrument.
func (m *Market) Instrument(number uint16) Instrument {
	return Instrument(m.ref.Instruments[number].Instrument)
}

// InstrumentBySymbol finds a listed instrument's number by its name or its symbol.
func (m *Market) InstrumentBySymbol(symbol string) (uint16, bool) { return m.ref.BySymbol(symbol) }

// ParticipantByName finds a participant's number.
func (m *Market) ParticipantByName(name string) (uint16, bool) { return m.ref.ByName(name) }

// NumParticipants returns how many participants there are; they are numbered from 1.
func (m *Market) NumParticipants() int { return len(m.ref.Participants) - 1 }

// Participant returns a participant's name.
func (m *Market) Participant(number uint16) string {
	return string(clientid.Bytes(&m.ref.Participants[number].Name))
}

// OrderByClientID finds an open order by its present client id.
func (m *Market) OrderByClientID(session uint16, id *ClientID) (RestingOrder, bool) {
	slot := m.orders.Find(session, id.raw())
	if slot == 0 {
		return RestingOrder{}, false
	}
	return m.resting(slot), true
}
