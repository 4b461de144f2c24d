package server

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"exchange/marketdata/feed"
	"exchange/marketdata/moldudp64"
	"exchange/marketdata/ws"
	"exchange/ouch/soupbin"
)

// feedDays serves one session of the feed after the other. The state machine begins a new session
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
type feedDays struct {
	r        *Replica
	present  atomic.Pointer[feedPorts]
	next     atomic.Pointer[feedSession] // the newest one
	requests *moldudp64.RequestServer    // of all sessions; nil: there is no port for it
	linger   time.Duration
	changes  sync.WaitGroup

	queueing sync.Mutex    // held only to change waiting, so that the loop may take it
	waiting  []feedSession // begun and not served yet, the oldest first

	mu      sync.Mutex // held while ports are opened, begun or closed
	started bool       // there is a state: see feedPorts.start
	closed  bool
	ended   []endedSession // those that linger, the oldest first
}

// feedSession is a session of the feed: its id, its messages, the figures before it, and its
// trade cancels.
type feedSession struct {
	name    string
	store   *feed.Store
	earlier *ws.EarlierFigures
	cancels *ws.TradeCancels
}

// endedSession is a session that lingers until its time is over, or cut is closed.
type endedSession struct {
	ports *feedPorts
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

// openFeedDays opens the ports for the session there is.
func openFeedDays(r *Replica) (*feedDays, error) {
	f := &feedDays{r: r, linger: max(lingerAtLeast, lingerHeartbeats*r.cfg.Feed.Heartbeat.D())}
	ports, err := listenFeed(r, r.servedFeed())
	if err != nil {
		return nil, err
	}
	if f.requests, err = listenRequests(r.cfg, ports); err != nil {
		ports.close()
		return nil, err
	}
	ports.requests = f.requests
	f.present.Store(ports)
	return f, nil
}

// now is what serves the present session.
func (f *feedDays) now() *feedPorts { return f.present.Load() }

// wake wakes those who follow the feed: the newest session's, and the one's before while it is
// still served.
func (f *feedDays) wake() {
	f.now().store.Wake()
	if s := f.next.Load(); s != nil {
		s.store.Wake()
	}
}

func (f *feedDays) serve() { f.now().serve() }

// start begins what needs a state.
func (f *feedDays) start() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.started = true; f.closed {
		return nil
	}
	return f.now().start()
}

// begin goes over to another session. The loop calls it, and does not wait.
func (f *feedDays) begin(s feedSession) {
	f.next.Store(&s)
	f.queueing.Lock()
	if f.waiting = append(f.waiting, s); len(f.waiting) > sessionsAtMost {
		f.waiting = slices.Delete(f.waiting, 0, 1)
	}
	f.queueing.Unlock()
	f.changes.Go(f.change)
	f.changes.Go(s.earlier.Pack)
}

// takeWaiting gives the oldest session that is not served yet.
func (f *feedDays) takeWaiting() (s feedSession, ok bool) {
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
func (f *feedDays) change() {
	f.mu.Lock()
	defer f.mu.Unlock()
	s, ok := f.takeWaiting()
	old := f.now()
	if !ok || f.closed || old.store == s.store && old.session == s.name {
		return
	}
	complete := old.store != s.store && old.contact.over()
	if complete {
		old.finish()
		f.ended = append(f.ended, endedSession{old, make(chan struct{})})
		defer f.letLinger(f.ended[len(f.ended)-1])
	} else {
		old.web.Abandon()
		old.close()
	}
	ports := f.reopen(s)
	if ports == nil {
		return
	}
	ports.requests, ports.line.fromFirst = f.requests, complete
	f.present.Store(ports)
	f.nameSessions()
	if ports.serve(); f.started {
		if err := ports.start(); err != nil {
			f.r.fail(err)
			return
		}
	}
	f.r.log.Info().Int("replica", f.r.cfg.ID).Str("session", s.name).Msg("the feed has a new session")
}

// reopen opens the ports for a session; nil: the replica stops.
func (f *feedDays) reopen(s feedSession) *feedPorts {
	for said := false; ; said = true {
		ports, err := listenFeed(f.r, s)
		if err == nil || f.r.loop.Stopping() {
			return ports
		}
		if !said {
			f.r.log.Error().Err(err).Msg("the feed's new session cannot be served yet")
		}
		time.Sleep(reopenEvery)
	}
}

// nameSessions tells the request server and the present ports which sessions they serve. mu is
// held.
func (f *feedDays) nameSessions() {
	all, present := map[soupbin.Session]*feed.Store{}, f.now()
	for _, e := range f.ended {
		if !planted("an ended session is not served") {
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
func (f *feedDays) letLinger(e endedSession) {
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
func (f *feedDays) cutOldest() {
	close(f.ended[0].cut)
	f.ended = slices.Delete(f.ended, 0, 1)
}

// close ends it all.
func (f *feedDays) close() {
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
func (f *feedPorts) finish() {
	f.closeListeners()
	f.store.UseArchive(memoryOnly{f.store})
	f.server.EndSession()
	f.line.finish()
}

// memoryOnly is the archive of an ended session: the files are the next session's.
type memoryOnly struct{ store *feed.Store }

func (m memoryOnly) First() uint64                { return m.store.First() }
func (memoryOnly) Read(uint64) ([][]byte, uint64) { return nil, 0 }
