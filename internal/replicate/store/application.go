// Package store is a replicated key-value store in the manner of HERD. Clients (package kv) write
// requests into the leader's memory. Its loop polls that memory, proposes what it finds, executes
// it when it is decided, and writes the answers into the clients' memory.
package store

import (
	"fmt"
	"sync/atomic"

	"exchange/consensus/replica"
	"exchange/internal/consensus/thread"
	"exchange/internal/replicate/cluster"
)

// Config is the configuration of an Application.
type Config struct {
	Dir      string // for the memory that is shared with clients
	Host     string // address of this replica's memory
	Provider string
}

// Application is one replica's store.
type Application struct {
	cfg     Config
	replica *replica.Replica
	clients *replica.Clients
	served  atomic.Int64
	serving atomic.Bool

	// Of the loop alone.
	table    *table
	leads    bool
	links    []*link // of clients of this lead
	turn     int     // the link that is polled first
	worked   int64   // when a request came last
	released uint64  // entries up to here are
	held     []held  // answers that wait for that
}

var _ replica.Releaser = (*Application)(nil)

// held is an answer that is ready in the link's memory.
type held struct {
	index  uint64
	to     *link
	number uint64
	kind   byte
	length int
}

// New makes an empty store.
func New(cfg Config) *Application { return &Application{cfg: cfg, table: newTable()} }

// Attach connects the application with its replica, and returns the clients that it serves.
func (a *Application) Attach(r *replica.Replica) *replica.Clients {
	a.replica, a.clients = r, replica.NewClients(r)
	return a.clients
}

// Close has nothing left to end: links end with their clients.
func (a *Application) Close() {}

// Lead admits clients.
func (a *Application) Lead() {
	a.leads = true
	a.serving.Store(true)
	a.clients.Admit()
}

// Follow closes the connections of the clients, which then send again what was not answered.
func (a *Application) Follow(string) bool {
	a.leads, a.links, a.held = false, nil, nil
	a.serving.Store(false)
	a.clients.Dismiss()
	return true
}

// Propose takes requests out of this replica's memory.
func (a *Application) Propose(now int64, dst []byte, room int) []byte {
	end, begin := len(dst)+room, len(dst)
	for i := range a.links {
		l := a.links[(a.turn+i)%len(a.links)]
		if !l.opened && end-len(dst) >= commandHeader {
			dst, l.opened = appendHeader(dst, l.session, l.next, kindOpen, 0), true
		}
		for l.opened && end-len(dst) >= maxCommand {
			at := len(dst)
			head := append(dst, make([]byte, commandHeader)...)
			out, kind, ok := l.memory.Receive(head, l.next)
			if !ok {
				break
			}
			length := len(out) - at - commandHeader
			if !valid(kind, length) {
				l.end()
				break
			}
			appendHeader(out[:at], l.session, l.next, kind, length)
			dst = out
			l.next++
		}
	}
	if len(dst) > begin {
		a.turn++
		a.worked = now
	}
	return dst
}

// Apply executes decided requests. The leader answers them.
func (a *Application) Apply(payload []byte) {
	var index uint64
	if a.leads {
		index = a.replica.Progress().Applied.Index
	}
	var to *link // of the command before: a client's requests come in a row
	for c := range commands(payload) {
		outcome, value := a.table.apply(c)
		if !a.leads || outcome == 0 {
			continue
		}
		if to == nil || to.session != c.session {
			to = a.linkOf(c.session)
			if to == nil {
				continue
			}
		}
		// The answer waits in the link's memory until its entry is released.
		length := copy(to.memory.Body(c.number), value)
		if index <= a.released && len(a.held) == 0 {
			to.send(c.number, outcome, length)
		} else {
			a.held = append(a.held, held{index, to, c.number, outcome, length})
		}
	}
}

// linkOf is the link of a session's client, nil if that is not connected.
func (a *Application) linkOf(session uint64) *link {
	for _, l := range a.links {
		if l.session == session {
			return l
		}
	}
	return nil
}

// Released sends the answers to requests up to the index.
func (a *Application) Released(index uint64) {
	a.released = index
	n := 0
	for n < len(a.held) && a.held[n].index <= index {
		h := &a.held[n]
		h.to.send(h.number, h.kind, h.length)
		n++
	}
	a.held = append(a.held[:0], a.held[n:]...)
}

// lookEvery is how often the loop takes completions of the clients' links, ns.
const lookEvery = 100_000

// Turn looks after the links.
func (a *Application) Turn(now int64) bool {
	for _, l := range a.links {
		if now-l.looked >= lookEvery || l.memory.Unsent() {
			l.looked = now
			if _, err := l.memory.Poll(); err != nil {
				l.end()
			}
		}
	}
	return false
}

// awake is how long the loop polls after a request. Nobody can wake it: clients write into its
// memory.
const awake = 2_000_000

// Rest keeps the loop awake while requests come.
func (a *Application) Rest() bool {
	if !a.leads || len(a.links) == 0 || replica.Now()-a.worked > awake {
		return true
	}
	thread.Yield()
	return false
}

// Polls implements waitset.Poller. The requests of clients do not wake the loop.
func (a *Application) Polls() bool { return a.leads && len(a.links) > 0 }

// Status says how far the store is.
func (a *Application) Status(digest bool) (s cluster.Application, err error) {
	s = cluster.Application{Serving: a.serving.Load(), Clients: a.served.Load()}
	// A replica that waits for an operator runs no loop, and must still show its status.
	a.replica.Do(func() {
		s.Offset = a.table.commands
		if digest {
			s.Digest = fmt.Sprintf("%016x", a.table.digest())
		}
	})
	return s, nil
}
