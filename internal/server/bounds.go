package server

import "exchange/book"

// limits.orders and limits.client_ids say how large a replica's tables are. What they allow is
// decided through the log: the lowest settings among the replicas. So replicas with different files
// reject the same orders, and a journal is replayed as it was executed after they were changed.

// hasTables notes what another replica has room for.
func (s *stateCheck) hasTables(id int, tables book.Bounds) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if tables != (book.Bounds{}) {
		s.tables[id] = tables
	}
}

// roomOfAll is what the replicas that have answered have room for; all: every member has.
func (s *stateCheck) roomOfAll() (b book.Bounds, all bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	b = s.tables[s.cfg.ID]
	all = true
	for _, m := range s.cfg.Current() {
		if tables, answered := s.tables[m.ID]; answered {
			b = b.Min(tables)
		} else {
			all = false
		}
	}
	return b, all
}

// watchBounds proposes the bounds that all replicas have room for. It raises none before each has
// answered. behaviour is the one in force behind what is queued.
func (l *leadership) watchBounds(r *Replica, behaviour int) {
	inForce, decided := r.market.Bounds()
	b, all := r.twins.roomOfAll()
	if decided && !all {
		b = b.Min(inForce)
	}
	if behaviour < book.BoundsBehaviour || decided && b == inForce {
		return
	}
	r.log.Info().Int("replica", r.cfg.ID).Int("orders", b.Orders).Int("client_ids", b.ClientIDs).
		Msg("the lowest limits among the replicas come into force")
	l.queue = append(l.queue, b.Command())
}

// foundingBehaviour is the version of the rules that every supported release knows.
const foundingBehaviour = 9

// foundingBounds lists what a new market needs before its first order. The leader cannot wait for
// the other replicas' limits, since one of them may be away. watchBounds lowers its own later.
func foundingBounds(r *Replica) []book.Command {
	if _, decided := r.market.Bounds(); decided || r.market.Phase() != 0 || r.twins == nil {
		return nil
	}
	raise := book.Command{Kind: book.RaiseBehaviour, Code: foundingBehaviour, ClientID: clientID(r.outbox.FeedSession())}
	room, _ := r.twins.roomOfAll()
	return []book.Command{raise, room.Command()}
}
