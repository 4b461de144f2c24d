package gateway

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"exchange/book"
	"exchange/internal/gateway/admission"
	"exchange/internal/gateway/eventloop"
	"exchange/internal/ringlink"
	"exchange/internal/store/reports"
	"exchange/internal/waitset"

	"github.com/rs/zerolog"
)

// Exchange is what order entry needs of the replica that it belongs to. Its functions may be called
// by any goroutine.
type Exchange struct {
	Log     zerolog.Logger
	Reports *reports.Store // what the state machine answers to each session
	// Monotonic never falls, Wall is the time of day in ns since the Unix epoch and may jump.
	Monotonic, Wall func() int64
	// Wall is the sum of Steady, which does not step, and Ahead. Both may be nil: the connections'
	// timers then take a step of Wall for time that has passed.
	Steady, Ahead func() int64
	// Processors is how many the replica may use.
	Processors int
	// Pause delays a logon that follows failed ones.
	Pause func(time.Duration)
	// Opening holds clients back while a demo builds its market; nil: they need not wait.
	Opening *admission.Opening
	// Listen opens the port of a setting.
	Listen func(setting, address string) (net.Listener, error)
	// Wake wakes the loop: a command has come, or a socket is ready. Stopping tells whether the
	// loop ends.
	Wake     func()
	Stopping func() bool
	// Read runs a function on the loop, and waits until what it saw may leave the replica; false:
	// the loop has ended.
	Read func(func()) bool
	// Market is the state machine, for functions that run on the loop.
	Market func() *book.Market
	// Check, if not nil, is called before credentials are checked. In virtual time a check takes as
	// long as this function does. false: the replica has ended.
	Check func() bool
	// WakeFeed wakes those who follow the feed. See Entry.WakeFeed.
	WakeFeed func()
}

// Entry is the order entry of one replica.
//
// New, Listen, Serve, Serving and Close may be called by any goroutine, all other methods by the
// loop alone. None of them waits for a client.
type Entry struct {
	cfg       Config
	on        Exchange
	loops     *eventloop.Group
	directory *Directory
	fix, ouch *gateway
	logons    logonsUnderWay
	refusals  refusals
	barriers  barriers
	tapeBegun sync.Once
	feed      *eventloop.Relay // nil before Listen

	// Of the loop alone.
	absent      absences
	checks      logonChecks
	accepted    acceptedLogons
	silent      silentHolders
	logonCounts [4096]atomic.Uint32 // see decidedLogons
	proven      bool                // a Logon has changed its session's proof since the directory took the proofs
	statuses    statusShares
	tape        tradeTape
}

const (
	// InboxShare is which part of the inbox one firm can fill.
	InboxShare = eventloop.InboxShare
	// tickEvery is how often connections run their timers, unless market data is due more often.
	tickEvery = 100 * time.Millisecond
)

// New makes order entry without ports.
func New(cfg Config, on Exchange) *Entry {
	e := &Entry{cfg: cfg, on: on, statuses: statusShares{}, logons: logonsUnderWay{of: map[*client]int64{}}}
	e.silent = silentHolders{}
	if on.Ahead == nil {
		on.Steady = on.Wall
	}
	e.loops = eventloop.NewGroup(eventloop.Config{
		Processors: on.Processors, InboxCommands: cfg.InboxCommands, WriteTimeout: cfg.Gateway.WriteTimeout.D(),
		TickEvery: min(tickEvery, cfg.Gateway.MarketDataInterval.D()),
		Monotonic: on.Monotonic, Steady: on.Steady, Ahead: on.Ahead, Wake: on.Wake,
	})
	e.directory = newDirectory(&e.cfg, &e.on.Log)
	e.directory.inbox = e.loops.Inbox
	e.fix, e.ouch = newGateway(e, fixProtocol), newGateway(e, ouchProtocol)
	return e
}

// Listen opens the ports. They refuse connections until Open. Close is due after an error too.
func (e *Entry) Listen() error {
	secure, err := e.cfg.Gateway.TLS()
	if err != nil {
		return err
	}
	if secure == nil && (e.cfg.Gateway.TLSAlways || e.cfg.FIXTLS+e.cfg.OUCHTLS != "") {
		return errors.New("an order port with TLS needs gateway.tls_certificate and tls_key")
	}
	var always *tls.Config
	if e.cfg.Gateway.TLSAlways {
		always = secure
	}
	if err := cmp.Or(e.fix.listen("fix", e.cfg.FIX, always), e.fix.listen("fix_tls", e.cfg.FIXTLS, secure),
		e.ouch.listen("ouch", e.cfg.OUCH, always), e.ouch.listen("ouch_tls", e.cfg.OUCHTLS, secure)); err != nil {
		return err
	}
	e.refuse()
	if err := cmp.Or(e.fix.listenForRings(ringlink.FIX), e.ouch.listenForRings(ringlink.OUCH)); err != nil {
		return err
	}
	e.feed, err = eventloop.NewRelay(e.on.WakeFeed)
	if err != nil {
		return err
	}
	return e.loops.Open()
}

// Serve begins to accept connections.
func (e *Entry) Serve() {
	for _, g := range []*gateway{e.fix, e.ouch} {
		for _, p := range g.ports {
			go g.accept(p)
		}
		if g.rings != nil {
			go g.acceptFrom(g.rings, new(orderPort))
		}
	}
}

// Connect opens a connection for a simulation, which calls its methods; nil: it was closed at once.
func (e *Entry) Connect(protocol book.Protocol, socket net.Conn) *eventloop.Virtual {
	g := e.fix
	if protocol == book.OUCH {
		g = e.ouch
	}
	if c := g.admit(socket, new(orderPort)); c != nil {
		return c.Virtual()
	}
	return nil
}

// Close ends everything. The loop has ended, or never turned.
func (e *Entry) Close() {
	e.directory.serving.Store(false)
	e.fix.close()
	e.ouch.close()
	e.loops.Close()
	if e.feed != nil {
		e.feed.Close()
	}
}

// Directory is what clients may know of the market. The loop tells it what is new.
func (e *Entry) Directory() *Directory { return e.directory }

// Serving tells whether orders are taken here.
func (e *Entry) Serving() bool { return e.directory.serving.Load() }

// Expect lets connections wait for Open, and resets them if that does not come in time: this
// replica stands for election. Clients of the old leader are on their way already, and one that is
// refused everywhere pauses before it tries again.
func (e *Entry) Expect(patience time.Duration) {
	for _, p := range e.ports() {
		p.queue(patience)
	}
}

// Open lets clients come: this replica's state is current, and its commands reach the log. No
// report is stamped with a time before the one given, ns since the Unix epoch.
func (e *Entry) Open(earliest int64) error {
	e.RestartGraces()
	e.barriers.reached.Store(0)
	e.proven = true
	e.Refresh(earliest)
	e.directory.serving.Store(true)
	for _, p := range e.ports() {
		if err := p.open(); err != nil {
			return fmt.Errorf("the port %s cannot take connections: %w; another replica has to serve", p.Addr(), err)
		}
	}
	return nil
}

// Refresh takes over what other gateways have changed: the time, as in Open, and the proofs of
// passwords, so that their clients need no new hash when they come here.
func (e *Entry) Refresh(earliest int64) {
	e.FollowTime(earliest)
	if e.proven {
		e.proven = false
		e.directory.takeProofs(e.on.Market())
	}
}

// FollowTime takes the market's time, from which the lifetimes of OUCH orders count while this
// replica's clock is behind it.
func (e *Entry) FollowTime(earliest int64) { e.directory.earliest.Store(earliest) }

// Applied takes each Logon and Gateway command after the market has applied it.
func (e *Entry) Applied(c *book.Command, events []book.Event) {
	switch m := e.on.Market(); {
	case c.Kind == book.Gateway:
		e.checks.follow(c, e.cfg.ID)
	case c.Kind == book.Logon && int(c.Session) <= m.NumSessions():
		e.decidedLogons(c.Session).Add(1)
		e.accepted.note(c, events, e.on.Wall())
		e.proven = e.proven || m.Proof(c.Session) != e.directory.lastProof(c.Session)
	}
}

// decidedLogons counts a session's Logons at all replicas. Any goroutine may read it.
func (e *Entry) decidedLogons(session uint16) *atomic.Uint32 {
	return &e.logonCounts[int(session)%len(e.logonCounts)]
}

// RestartGraces gives all absent sessions their whole graces again. The checks that other
// gateways have announced since this one's stream began still hold.
func (e *Entry) RestartGraces() {
	e.absent, e.checks.sent = e.absent[:0], nil
	if !e.on.Market().GatewayStream(e.cfg.ID).Open {
		e.checks.by = nil
	}
}

// Refuse ends all connections, drops what waits and refuses connections until Open: clients go to
// another replica.
func (e *Entry) Refuse(reason string) {
	e.directory.serving.Store(false)
	e.refuse()
	e.fix.disconnectAll(reason)
	e.ouch.disconnectAll(reason)
	e.Drop()
}

func (e *Entry) refuse() {
	for _, p := range e.ports() {
		if err := p.refuse(); err != nil {
			e.on.Log.Warn().Err(err).Str("address",
				p.Addr().String()).Msg("the port goes on taking connections, and closes them: some clients will not find the leader")
		}
	}
}

func (e *Entry) ports() []*orderPort { return slices.Concat(e.fix.ports, e.ouch.ports) }

// Submit puts a command into the inbox, as a gateway does; false: it is full. Any goroutine may
// call it.
func (e *Entry) Submit(c *book.Command) bool { return len(e.loops.Inbox.Put(*c)) == 0 }

// Waiting is how many commands are in the inbox, roughly. Any goroutine may call it.
func (e *Entry) Waiting() int { return e.loops.Inbox.Waiting() }

// Take gives the next command of the inbox, in which firms take turns; false: there is none.
func (e *Entry) Take(c *book.Command) bool { return e.loops.Inbox.Take(c) }

// SitOut has the firm of a session miss so many turns in the inbox, as long as other firms wait.
func (e *Entry) SitOut(session uint16, turns int) { e.loops.Inbox.SitOut(session, turns) }

// Admit has a command of any gateway refused if it exceeds a limit of the whole cluster, or is an
// outdated Logon. The leader calls it before it proposes the command.
func (e *Entry) Admit(c *book.Command) {
	switch c.Kind {
	case book.Status:
		e.admitStatus(c)
	case book.Logon:
		e.admitLogon(c)
	}
}

// Delay says that commands of a session begin or cease to wait after they were taken. Meanwhile its
// connection waits as for a full inbox.
func (e *Entry) Delay(session uint16, waits bool) { e.loops.Inbox.Delay(session, waits) }

// Drop drops all commands that wait: a replica that does not serve has no use for them.
func (e *Entry) Drop() { e.loops.Inbox.Drain() }

// Deliver passes an event without a sequence number on to its session's connection. The others are
// read from the report store; see Answer.
func (e *Entry) Deliver(event *book.Event) { e.loops.Deliver(event) }

// Answer has the new reports of sessions sent, by the next Send or Poll, or by another thread.
func (e *Entry) Answer(sessions []uint16) { e.loops.Answer(sessions) }

// Poll serves the connections, unless other threads do. The loop calls it in each turn, also when
// it takes no commands. now is when that turn began.
func (e *Entry) Poll(now int64) { e.loops.Poll(now) }

// Send is Poll for the connections that Answer has named. It does not look for input.
func (e *Entry) Send(now int64) { e.loops.Send(now) }

// Received tells whether commands have come since the last call.
func (e *Entry) Received() bool { return e.loops.Received() }

// RingsBusy tells whether a client has just sent something through shared memory.
func (e *Entry) RingsBusy(now int64) bool { return e.loops.RingsBusy(now) }

// SetLeader tells the clients with rings which replica leads; 0: none.
func (e *Entry) SetLeader(id int) { e.loops.SetLeader(id) }

// WaitIn makes the clients' sockets wake the loop, which sleeps in the set. Call it after Listen.
// It returns the longest sleep that the connections' timers allow.
func (e *Entry) WaitIn(set *waitset.Set) (time.Duration, error) { return e.loops.WaitIn(set) }

// Polls reports whether the loop should keep polling for a client that uses shared memory.
func (e *Entry) Polls() bool { return e.loops.Polls() }

// Rest tells whether the loop may sleep. Exchange.Wake is called when there is work again.
func (e *Entry) Rest() bool { return e.loops.Rest() }

// Absences appends the commands that follow from sessions that stay away.
func (e *Entry) Absences(now int64, q []book.Command) []book.Command {
	return e.absent.follow(e, now, q)
}

// WakeFeed wakes those who follow the feed, from a thread that runs them at once.
func (e *Entry) WakeFeed() { e.feed.Raise() }

func (e *Entry) connected(session uint16) bool { return e.loops.Holder(session) != nil }
