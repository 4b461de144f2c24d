package server

import "exchange/book"

// limits.orders and limits.client_ids say how large a replica's tables are. What they allow is
// decided through the log: the lowest settings among the replicas. So replicas with different files
// reject the same orders, and a journal is replayed as it was executed after they were changed.

// watchBounds proposes the bounds that all replicas have room for. It raises none before each has
// answered. behaviour is the one in force behind what is queued.
func (l *leadership) watchBounds(r *Replica, behaviour int) {
	inForce, decided := r.market.Bounds()
	b, all := r.peers.RoomOfAll()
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
	if _, decided := r.market.Bounds(); decided || r.market.Phase() != 0 || r.peers == nil {
		return nil
	}
	raise := book.Command{Kind: book.RaiseBehaviour, Code: foundingBehaviour, ClientID: clientID(r.outbox.FeedSession())}
	room, _ := r.peers.RoomOfAll()
	return []book.Command{raise, room.Command()}
}
