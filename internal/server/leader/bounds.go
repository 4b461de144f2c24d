package leader

import "exchange/book"

// limits.orders and limits.client_ids say how large a replica's tables are. What they allow is
// decided through the log: the lowest settings among the voters. So replicas with different files
// reject the same orders, and a journal is replayed as it was executed after they were changed.

// watchBounds proposes the bounds that all voters have room for. It raises none before each has
// answered. version is the one in effect after what is queued.
func (l *Leader) watchBounds(version int) {
	inForce, decided := l.r.Market().Bounds()
	if !decided {
		inForce = book.Bounds{}
	}
	b, all := l.r.Peers().RoomOfAll(inForce)
	if decided && !all {
		b = b.Min(inForce)
	}
	if version < book.BoundsBehaviour || decided && b == inForce {
		return
	}
	l.r.Log.Info().Int("orders", b.Orders).Int("client_ids", b.ClientIDs).
		Msg("the lowest limits among the voters take effect")
	l.queue = append(l.queue, b.Command())
}

// foundingRules is the version of the rules that every supported release knows.
const foundingRules = 9

// foundingBounds lists what a new market needs before its first order. The leader cannot wait for
// the other replicas' limits, since one of them may be away. watchBounds lowers its own later.
func (l *Leader) foundingBounds() []book.Command {
	if _, decided := l.r.Market().Bounds(); decided || l.r.Market().Phase() != 0 || l.r.Peers() == nil {
		return nil
	}
	raise := l.raiseRules(foundingRules)
	room, _ := l.r.Peers().RoomOfAll(book.Bounds{})
	return []book.Command{raise, room.Command()}
}
