package redis

import (
	"context"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/replicate/cluster"
)

// Config is the configuration of an Application.
type Config struct {
	// Server is the redis-server program; empty: the one on PATH.
	Server string
	// Dir is a directory for the server's socket. It is emptied at the start and removed at the
	// end.
	Dir string
	// Password is what clients have to send with AUTH; empty: none.
	Password string
	// Settings are lines of redis.conf, for example "maxmemory 1gb".
	Settings []string
	// KeepAwake is replica.KeepAwake, where the system allows it.
	KeepAwake bool
	// Cluster has this replica's id, and the others' addresses.
	Cluster *cluster.Config
	// Log gets what redis-server writes.
	Log io.Writer
}

// Application is a replicated redis-server: the replica.Application of one replica.
type Application struct {
	server   *server
	feed     *feed
	effects  *effects
	defines  *definitions
	direct   *direct
	peers    *peers
	admits   atomic.Pointer[lead] // the last one that admitted clients
	port     string               // where redis-server finds its master, which is this process
	accepts  net.Listener
	clients  *replica.Clients
	served   atomic.Int64 // clients connected at present
	shared   shared
	sentinel *sentinel
	probes   *connection // of Probe; nil: it has to connect
	saving   sync.Mutex  // held while a state is copied and written

	unreadable atomic.Pointer[unreadable] // the last state that was offered; nil: it was loaded

	// Of the loop alone.
	lead     *lead
	partial  []byte   // of a part of the stream that goes on in the next payload
	taken    []byte   // the part that is being proposed,
	proposed int      // up to here
	defining *defined // it is this definition; nil: a part of the stream
	number   uint64   // of the last payload of this lead that was applied
	released uint64   // entries up to here are
	applied  []mark   // payloads that are not released
	since    int64    // when the first of taken was received
	times    times
	awake    replica.KeepAwake
	servedAt int64 // when the loop last served a session itself

	leads chan *lead // the latest one
}

var (
	_ replica.Paced    = (*Application)(nil)
	_ replica.Releaser = (*Application)(nil)
)

// mark is what the release of an entry releases.
type mark struct{ index, offset, number uint64 }

// The first byte of a payload.
const (
	partEnds    = 0
	partFollows = 1 // the part of the stream, or the definition, goes on in the next payload
	partDefines = 2 // a definition ends
)

// New starts redis-server. Run the application with replica.Open, Attach and Replica.Run.
func New(cfg Config) (*Application, error) {
	s, err := startServer(&cfg)
	if err != nil {
		return nil, err
	}
	a := &Application{server: s, feed: newFeed(s.secret), defines: newDefinitions(), leads: make(chan *lead, 1)}
	a.peers = newPeers(cfg.Cluster)
	if cfg.KeepAwake {
		_ = a.awake.Open() // without it requests take some µs longer
	}
	a.effects = newEffects(s.Wake)
	a.feed.server, a.effects.worked = s.Server, s.Worked
	a.direct, err = newDirect(a)
	if err == nil {
		a.accepts, err = net.Listen("tcp", "127.0.0.1:0")
	}
	if err == nil {
		_, a.port, _ = net.SplitHostPort(a.accepts.Addr().String())
		go a.feed.serve(a.accepts)
		go a.defines.serve(s)
		err = a.follow()
	}
	if err != nil {
		a.Close()
		return nil, err
	}
	return a, nil
}

// Attach connects the application with its replica, and returns the clients that it serves.
func (a *Application) Attach(r *replica.Replica) *replica.Clients {
	a.clients = replica.NewClients(r)
	a.server.Replica.Store(r)
	go a.serveLeads()
	go a.watchPeers(r)
	a.sentinel = newSentinel(r, a.peers)
	a.clients.Intercept(a.sentinel.intercept)
	return a.clients
}

// Close ends redis-server and removes its directory.
func (a *Application) Close() {
	a.server.Closing.Store(true)
	a.feed.close()
	if a.direct != nil {
		a.direct.end()
	}
	if a.accepts != nil {
		a.accepts.Close()
	}
	a.effects.end()
	a.defines.end()
	a.awake.Close()
	a.server.Stop()
}

// Apply takes the next part of the decided stream.
func (a *Application) Apply(payload []byte) {
	if len(payload) == 0 {
		a.partial = nil
		a.feed.begin()
		return
	}
	part := payload[1:]
	if payload[0] == partFollows || len(a.partial) > 0 {
		a.partial = append(a.partial, part...)
		part = a.partial
	}
	offset := uint64(0)
	switch payload[0] {
	case partFollows:
		offset = a.feed.add(nil)
	case partDefines:
		a.defines.add(part)
		offset, a.partial = a.feed.add(nil), nil
	default:
		offset = a.feed.add(part)
		a.partial = a.partial[:0]
		if cap(a.partial) > maxEffects {
			a.partial = nil
		}
	}
	if a.lead != nil {
		a.number++
		a.times.decide(a.number)
		a.applied = append(a.applied, mark{a.server.Replica.Load().Progress().Applied.Index, offset, a.number})
		a.release()
	}
}

// Released lets the answers go that depend on entries up to the index.
func (a *Application) Released(index uint64) {
	a.released = index
	a.release()
}

func (a *Application) release() {
	n := 0
	for n < len(a.applied) && a.applied[n].index <= a.released {
		n++
	}
	if n > 0 {
		last := a.applied[n-1]
		a.applied = append(a.applied[:0], a.applied[n:]...)
		a.effects.release(last.offset, last.number)
	}
}

// Room bounds what waits for redis-server.
func (a *Application) Room() bool { return a.feed.room() }

// Lead begins to make redis-server ready for clients' commands (role.go).
func (a *Application) Lead() {
	a.feed.flush()
	a.awake.Expects(replica.Now())
	a.lead = newLead()
	a.number, a.applied, a.taken, a.proposed, a.defining = 0, a.applied[:0], a.taken[:0], 0, nil
	select {
	case <-a.leads: // it has ended
	default:
	}
	a.leads <- a.lead
}

// Follow keeps the state: whether redis-server has something undecided is known when it connects
// (feed.go).
func (a *Application) Follow(string) bool {
	a.lead.end()
	a.lead = nil
	a.direct.end()
	a.effects.end()
	a.feed.follow()
	return true
}

// Propose gives the next part of the stream.
func (a *Application) Propose(_ int64, dst []byte, room int) []byte {
	if a.proposed == len(a.taken) {
		a.effects.look()
		a.taken, a.since, a.defining = a.effects.take(a.taken)
		a.proposed = 0
		if cap(a.taken) > 2*maxEffects && len(a.taken) == 0 {
			a.taken = nil
		}
	}
	rest := a.taken[a.proposed:]
	number, needed := a.effects.count(len(rest) > 0)
	if !needed {
		return dst
	}
	a.times.propose(number, a.since)
	n, kind := min(len(rest), room-1), byte(partEnds)
	switch {
	case n < len(rest):
		kind = partFollows
	case a.defining != nil && n > 0:
		kind = partDefines
		a.effects.propose(a.defining, number)
	}
	a.proposed += n
	return append(append(dst, kind), rest[:n]...)
}

// Turn serves clients. It asks for another state if redis-server has something that was never
// decided.
func (a *Application) Turn(now int64) bool {
	served := a.direct.turn()
	if served {
		a.awake.Received(now)
		a.servedAt = now
	}
	a.awake.Tend(now)
	if !a.feed.becameStale() {
		return a.effects.expected.Load() && a.effects.expected.Swap(false) || served
	}
	a.server.Replica.Load().Refetch()
	return true
}

// Rest tells whether nothing waits to be proposed.
func (a *Application) Rest() bool {
	if rests := a.direct.rest(); !rests || a.lead == nil {
		return rests
	}
	e := a.effects
	e.mu.Lock()
	defer e.mu.Unlock()
	return len(e.waiting) == 0 && len(e.defined) == 0 && e.asked <= e.proposed && !e.expected.Load()
}

// Polls implements waitset.Poller. A session's socket wakes the loop only through another thread,
// so the loop polls while a client is likely to send its next command.
func (a *Application) Polls() bool { return replica.Now()-a.servedAt < pollsFor }

// pollsFor is how long after it has served a session the loop keeps polling, in ns.
const pollsFor = 5_000_000

// Status says how redis-server is. With digest it also computes one of all its data, which stops it
// for a moment.
func (a *Application) Status(digest bool) (s cluster.Application, err error) {
	a.feed.mu.Lock()
	s = cluster.Application{ServerPID: a.server.PID(), Offset: a.feed.decided, Clients: a.served.Load()}
	a.feed.mu.Unlock()
	v := a.server.version.Load()
	s.Server, s.ServerFormat = v.String(), v.format
	if u := a.unreadable.Load(); u != nil {
		s.Trouble = u.Error()
	}
	s.Serving = a.effects.serving()
	if r := a.server.Replica.Load(); r != nil {
		var latest times
		r.Do(func() { latest = a.times })
		s.Decide, s.Replicate = latest.medians()
	}
	if !digest {
		return s, nil
	}
	c, err := a.server.connect()
	if err != nil {
		return s, err
	}
	defer c.Close()
	for until := time.Now().Add(askTimeout); time.Now().Before(until); {
		before, _, _, err := c.offset()
		if err != nil {
			return s, err
		}
		answer, err := c.ask("DEBUG", "DIGEST")
		if err != nil {
			return s, err
		}
		s.Offset, _, _, err = c.offset()
		if err != nil {
			return s, err
		}
		if s.Offset == before {
			s.Digest, _ = answer.(string)
			return s, nil
		}
	}
	return s, context.DeadlineExceeded
}
