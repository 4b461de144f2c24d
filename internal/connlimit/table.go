// Package connlimit bounds a server's connections so that nobody can use up the room of others.
//
// A connection is anonymous, and counts for its address, until its client proves a right. From then
// on it counts for the holder of that right: a participant, an operator or a replica. A full Table
// closes a connection to make room for a new one:
//
//  1. an anonymous one. But to let in another anonymous one, they keep a quarter of the table;
//  2. of the address or the holder that has most, if that is more than a few;
//  3. one without a request in progress, if there is one;
//  4. the one that has been idle longest.
//
// Behind a proxy all clients have one address. Steps 1, 3 and 4 still keep a client with a right
// in.
package connlimit

import (
	"net/netip"
	"sync"
	"sync/atomic"
)

const (
	// anonymousShare is which part of a table stays with anonymous connections. Every connection
	// begins as one, and needs time to prove its right.
	anonymousShare = 4
	// few connections count alike: a client that opens two must not go before a crowd that has one
	// from each of many addresses.
	few = 8
)

// Table counts connections. Set the bounds before its first use. Any goroutine may call its
// methods.
type Table struct {
	// Most bounds all connections, and MostEach those of one address or holder; 0: any number.
	Most, MostEach int

	clock atomic.Uint64 // orders the uses of the slots

	mu        sync.Mutex
	slots     map[*Slot]struct{}
	owned     map[owner]int
	anonymous int
	// leaving counts the connections that were closed for others and whose requests still run.
	leaving    map[netip.Addr]int
	allLeaving int
}

// owner is an address or a holder.
type owner struct {
	address netip.Addr
	holder  string
}

// Slot is a connection's place in a Table. The methods of a nil Slot do nothing.
type Slot struct {
	table *Table
	from  netip.Addr
	close func()
	used  atomic.Uint64
	busy  atomic.Bool

	// Under table.mu.
	owner   owner
	evicted bool
}

// Enter adds an anonymous connection, and closes another one if a bound is passed. close ends the
// connection without waiting for its client. Call Leave when the connection has ended.
func (t *Table) Enter(from netip.Addr, close func()) *Slot { return t.EnterAs("", from, close) }

// EnterAs is Enter for a connection whose holder is known.
func (t *Table) EnterAs(holder string, from netip.Addr, close func()) *Slot {
	s := &Slot{table: t, from: from, close: close, owner: owner{holder: holder}}
	s.Touch()
	if holder == "" {
		s.owner.address = from
	}
	t.mu.Lock()
	victim := t.roomFor(s.owner)
	t.add(s)
	t.mu.Unlock()
	victim.end()
	return s
}

// Full tells whether Enter would close a connection: because of Most, or because of MostEach.
func (t *Table) Full(from netip.Addr) (all, own bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.Most > 0 && len(t.slots) >= t.Most, t.MostEach > 0 && t.owned[owner{address: from}] >= t.MostEach
}

// Overloaded tells whether a connection of an address should be refused. A closed connection's
// request may go on for a while, such as the check of a wrong password, and this bounds those.
func (t *Table) Overloaded(from netip.Addr) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.allLeaving >= anonymousShare*t.Most && t.leaving[from] > 0
}

// roomFor evicts a slot if an owner may not have one more, and returns it; nil: there is room.
func (t *Table) roomFor(o owner) *Slot {
	switch {
	case t.MostEach > 0 && t.owned[o] >= t.MostEach:
		return t.evict(func(s *Slot) bool { return s.owner == o })
	case t.Most == 0 || len(t.slots) < t.Most:
		return nil
	}
	anonymous := t.anonymous > 0 && (o.holder != "" || t.anonymous*anonymousShare >= t.Most)
	return t.evict(func(s *Slot) bool { return (s.owner.holder == "") == anonymous })
}

// evict takes steps 2 to 4 among some slots; nil: there is none.
func (t *Table) evict(among func(*Slot) bool) (victim *Slot) {
	most := 0
	for s := range t.slots {
		if !among(s) {
			continue
		}
		if n := max(t.owned[s.owner], few); n > most || n == most && s.goesBefore(victim) {
			victim, most = s, n
		}
	}
	if victim != nil {
		t.remove(victim)
		victim.evicted = true
		t.leaving[victim.from]++
		t.allLeaving++
	}
	return victim
}

func (s *Slot) goesBefore(other *Slot) bool {
	if busy := s.busy.Load(); busy != other.busy.Load() {
		return !busy
	}
	return s.used.Load() < other.used.Load()
}

func (t *Table) add(s *Slot) {
	if t.slots == nil {
		t.slots, t.owned, t.leaving = map[*Slot]struct{}{}, map[owner]int{}, map[netip.Addr]int{}
	}
	t.slots[s] = struct{}{}
	t.owned[s.owner]++
	if s.owner.holder == "" {
		t.anonymous++
		if t.anonymous == 1 {
			withAnonymous.Store(t, nil)
		}
	}
}

func (t *Table) remove(s *Slot) {
	delete(t.slots, s)
	decrement(t.owned, s.owner)
	if s.owner.holder == "" {
		t.anonymous--
		if t.anonymous == 0 {
			withAnonymous.Delete(t)
		}
	}
}

func decrement[K comparable](counts map[K]int, key K) {
	counts[key]--
	if counts[key] == 0 {
		delete(counts, key)
	}
}

// end closes the connection of an evicted slot. The table is not locked.
func (s *Slot) end() {
	if s != nil {
		s.close()
	}
}

// Identify says whose right the client has proven.
func (s *Slot) Identify(holder string) {
	if s == nil {
		return
	}
	t, victim := s.table, (*Slot)(nil)
	t.mu.Lock()
	if _, there := t.slots[s]; there && s.owner.holder != holder {
		t.remove(s)
		s.owner = owner{holder: holder}
		victim = t.roomFor(s.owner)
		t.add(s)
	}
	t.mu.Unlock()
	victim.end()
}

// Touch notes that the connection is in use.
func (s *Slot) Touch() {
	if s != nil {
		s.used.Store(s.table.clock.Add(1))
	}
}

// SetBusy notes that a request begins or ends.
func (s *Slot) SetBusy(busy bool) {
	s.Touch()
	if s != nil {
		s.busy.Store(busy)
	}
}

// Leave frees the slot.
func (s *Slot) Leave() {
	if s == nil {
		return
	}
	t := s.table
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, there := t.slots[s]; there {
		t.remove(s)
	} else if s.evicted {
		s.evicted = false
		decrement(t.leaving, s.from)
		t.allLeaving--
	}
}

// withAnonymous has this process's tables that have anonymous connections, as its keys.
var withAnonymous sync.Map

// CloseAnonymous closes an anonymous connection of the table that has most, and tells whether there
// was one. It is for a process that has run out of file descriptors.
func CloseAnonymous() bool {
	var fullest *Table
	most := 0
	for key := range withAnonymous.Range {
		t := key.(*Table)
		t.mu.Lock()
		if t.anonymous > most {
			fullest, most = t, t.anonymous
		}
		t.mu.Unlock()
	}
	if fullest == nil {
		return false
	}
	fullest.mu.Lock()
	victim := fullest.evict(func(s *Slot) bool { return s.owner.holder == "" })
	fullest.mu.Unlock()
	victim.end()
	return victim != nil
}
