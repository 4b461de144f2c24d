package publish

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"exchange/internal/config"
	"exchange/internal/gateway"
	"exchange/internal/planted"
	"exchange/internal/replicaapi"
	"exchange/internal/server/ports"
	"exchange/marketdata/feed"
	"exchange/marketdata/moldudp64"
	"exchange/marketdata/web"
	"exchange/marketdata/ws"
	"exchange/ouch/soupbin"

	"github.com/rs/zerolog"
	"github.com/valyala/fasthttp"
)

// Replica is what a Feed needs from its replica. Any goroutine may call the functions.
type Replica struct {
	Config *config.Config
	Log    zerolog.Logger
	Ports  *ports.Ports
	// Status returns the last status that the loop has published; nil: none yet.
	Status func() *replicaapi.Status
	// Directory has what the feed's messages do not say of an instrument.
	Directory *gateway.Directory
	// Private serves the WebSocket channel user.
	Private func(web.Connection) web.PrivateChannel
	// UseArchive lets a session's store read its older messages from disk, if there is an archive.
	UseArchive func(*feed.Store)
	// GiveWay reports whether work that can wait should.
	GiveWay func() bool
	// Stopping reports whether the replica ends, and Fail ends it.
	Stopping func() bool
	Fail     func(error)
}

// Feed serves one session of the feed after the other. The state machine begins a new session
// with a new day, on every replica at the same message. Then:
//
//  1. The old session's ports take no more connections, and its line sends what is left and the end
//     of the session.
//  2. The ports and the line are opened for the new session, whose first number is 1.
//  3. The old session lingers: its clients read on, its line repeats the end, and requests and
//     logins that name it are served.
//  4. It is closed, and its memory is free.
//
// A replica that took a later state from another one lacks the old session's last messages. It
// closes that session without an end, which would tell clients that they have all of it.
type Feed struct {
	r        *Replica
	present  atomic.Pointer[sessionPorts]
	next     atomic.Pointer[Session]  // the newest one
	requests *moldudp64.RequestServer // of all sessions; nil: there is no port for it
	linger   time.Duration
	changes  sync.WaitGroup

	queueing sync.Mutex // held only to change waiting, so that the loop may take it
	waiting  []Session  // begun and not served yet, the oldest first

	mu      sync.Mutex // held while ports are opened, begun or closed
	started bool       // there is a state: see sessionPorts.start
	closed  bool
	ended   []endedSession // those that linger, the oldest first
}

// Session is a session of the feed: its id, its messages, the figures before it, and its
// trade cancels.
type Session struct {
	Name    string
	Store   *feed.Store
	Earlier *ws.EarlierFigures
	Cancels *ws.TradeCancels
	// NeedsName: readers may have the same sequence numbers from another session, of a lost site or
	// of a demo before its reset. So a reader that resumes has to name its session.
	NeedsName bool
}

// endedSession is a session that lingers until its time is over, or cut is closed.
type endedSession struct {
	ports *sessionPorts
	cut   chan struct{}
}

const (
	// An ended session lingers for lingerAtLeast, and for lingerHeartbeats of its line.
	lingerAtLeast    = 10 * time.Second
	lingerHeartbeats = 5
	// sessionsAtMost bounds the sessions that linger, and those that wait to be served.
	sessionsAtMost = 4
	// reopenEvery is how often it is tried to open the ports again.
	reopenEvery = 100 * time.Millisecond
)

// Open opens the ports for the present session.
func Open(of Replica, s Session) (*Feed, error) {
	r := &of
	f := &Feed{r: r, linger: max(lingerAtLeast, lingerHeartbeats*r.Config.Feed.Heartbeat.D())}
	served, err := listen(r, s)
	if err != nil {
		return nil, err
	}
	f.requests, err = listenRequests(r.Config, served)
	if err != nil {
		served.close()
		return nil, err
	}
	served.requests = f.requests
	f.present.Store(served)
	return f, nil
}

// now returns what serves the present session.
func (f *Feed) now() *sessionPorts { return f.present.Load() }

// Wake wakes those who follow the feed: the newest session's, and the one's before while it is
// still served.
func (f *Feed) Wake() {
	f.now().store.Wake()
	if s := f.next.Load(); s != nil {
		s.Store.Wake()
	}
}

// Serve begins to take connections.
func (f *Feed) Serve() { f.now().serve() }

// Start begins what needs a state.
func (f *Feed) Start() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.started = true
	if f.closed {
		return nil
	}
	return f.now().start()
}

// Begin goes over to another session. The loop calls it, and does not wait.
func (f *Feed) Begin(s Session) {
	f.next.Store(&s)
	f.queueing.Lock()
	f.waiting = append(f.waiting, s)
	if len(f.waiting) > sessionsAtMost {
		f.waiting = slices.Delete(f.waiting, 0, 1)
	}
	f.queueing.Unlock()
	f.changes.Go(f.change)
	f.changes.Go(s.Earlier.Pack)
}

// Await returns when the session of the last Begin is the one that is served. A new history goes on
// in the store of the session before, whose ports must not send any of its messages.
func (f *Feed) Await() {
	for range sessionsAtMost {
		f.change()
	}
}

// takeWaiting returns the oldest session that is not served yet.
func (f *Feed) takeWaiting() (s Session, ok bool) {
	f.queueing.Lock()
	defer f.queueing.Unlock()
	if len(f.waiting) == 0 {
		return s, false
	}
	s = f.waiting[0]
	f.waiting = slices.Delete(f.waiting, 0, 1)
	return s, true
}

// change goes from the present session to the next one that waits.
func (f *Feed) change() {
	f.mu.Lock()
	defer f.mu.Unlock()
	s, ok := f.takeWaiting()
	old := f.now()
	if !ok || f.closed || old.store == s.Store && old.session == s.Name {
		return
	}
	complete := old.store != s.Store && old.contact.over()
	if complete {
		old.finish()
		f.ended = append(f.ended, endedSession{old, make(chan struct{})})
		defer f.letLinger(f.ended[len(f.ended)-1])
	} else {
		old.web.Abandon()
		old.close()
	}
	served := f.reopen(s)
	if served == nil {
		return
	}
	served.requests, served.line.fromFirst = f.requests, complete
	f.present.Store(served)
	f.nameSessions()
	served.serve()
	if f.started {
		if err := served.start(); err != nil {
			f.r.Fail(err)
			return
		}
	}
	f.r.Log.Info().Str("session", s.Name).Msg("the feed has a new session")
}

// reopen opens the ports for a session; nil: the replica stops.
func (f *Feed) reopen(s Session) *sessionPorts {
	for said := false; ; said = true {
		served, err := listen(f.r, s)
		if err == nil || f.r.Stopping() {
			return served
		}
		if !said {
			f.r.Log.Error().Err(err).Msg("the feed's new session cannot be served yet")
		}
		time.Sleep(reopenEvery)
	}
}

// nameSessions tells the request server and the present ports which sessions they serve. mu is
// held.
func (f *Feed) nameSessions() {
	all, present := map[soupbin.Session]*feed.Store{}, f.now()
	for _, e := range f.ended {
		if !planted.Bug("an ended session is not served") {
			all[e.ports.id] = e.ports.store
		}
	}
	all[present.id] = present.store
	present.server.SetEndedSessions(all)
	if f.requests != nil {
		f.requests.SetSessions(all)
	}
}

// letLinger closes an ended session when its time is over, and the oldest one at once if there are
// too many. mu is held.
func (f *Feed) letLinger(e endedSession) {
	if len(f.ended) > sessionsAtMost {
		f.cutOldest()
		f.nameSessions()
	}
	over := time.After(f.linger)
	f.changes.Go(func() {
		var web sync.WaitGroup
		web.Go(e.ports.web.EndSession)
		e.ports.stopWatching()
		select {
		case <-over:
		case <-e.cut:
		}
		f.mu.Lock()
		f.ended = slices.DeleteFunc(f.ended, func(other endedSession) bool { return other == e })
		f.nameSessions()
		f.mu.Unlock()
		e.ports.close()
		web.Wait()
	})
}

// cutOldest ends the lingering of the oldest session. mu is held.
func (f *Feed) cutOldest() {
	close(f.ended[0].cut)
	f.ended = slices.Delete(f.ended, 0, 1)
}

// Close ends it all.
func (f *Feed) Close() {
	f.mu.Lock()
	if !f.closed {
		f.closed = true
		for len(f.ended) > 0 {
			f.cutOldest()
		}
		f.now().close()
		if f.requests != nil {
			f.requests.Close()
		}
	}
	f.mu.Unlock()
	f.changes.Wait()
}

// finish frees the ports, the line and the archive for the next session. The clients that are
// connected read on to the end of this one.
func (f *sessionPorts) finish() {
	f.closeListeners()
	f.store.UseArchive(memoryOnly{f.store})
	f.server.EndSession()
	f.line.finish()
}

// memoryOnly is the archive of an ended session: the files are the next session's.
type memoryOnly struct{ store *feed.Store }

func (m memoryOnly) First() uint64                { return m.store.First() }
func (memoryOnly) Read(uint64) ([][]byte, uint64) { return nil, 0 }

// Store returns the messages of the session that is served.
func (f *Feed) Store() *feed.Store { return f.now().store }

// EndSession tells all who follow the feed that the store's last message was published, if its
// session is the one that is served. Only the loop calls it, again and again.
func (f *Feed) EndSession(store *feed.Store) {
	if s := f.now(); s.store == store {
		s.endSession()
	}
}

// Handle answers a question about the market, over REST or WebSocket.
func (f *Feed) Handle(c *fasthttp.RequestCtx) { f.now().web.Handle(c) }

// WebClients returns how many clients are connected over WebSocket.
func (f *Feed) WebClients() int { return f.now().web.Clients() }

// OutOfDate returns an error while this replica has no contact with a majority.
func (f *Feed) OutOfDate() error { return f.now().contact.lost() }
