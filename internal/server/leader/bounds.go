package leader

import "exchange/book"

// The settings limits.orders and limits.client_ids give the sizes of a replica's tables. The limits
// at which orders are rejected, called the bounds, are separate from these sizes and are stored in
// the log. The leader proposes the lowest settings among the voters as the bounds. So replicas with
// different files reject the same orders, and a journal replays with the same results after the
// settings have changed.

// watchBounds proposes new bounds if the voters' table sizes call for higher or lower bounds than
// those in effect. It raises a bound only after every voter has reported its table sizes. The
// argument is the cluster version that will be in effect after the queued commands. Before
// book.BoundsBehaviour, watchBounds proposes nothing.
func (l *Leader) watchBounds(version int) {
	inEffect, committed := l.r.Market().Bounds()
	if !committed {
		inEffect = book.Bounds{}
	}
	b, all := l.r.Peers().RoomOfAll(inEffect)
	if committed && !all {
		b = b.Min(inEffect)
	}
	if version < book.BoundsBehaviour || committed && b == inEffect {
		return
	}
	l.r.Log.Info().Int("orders", b.Orders).Int("client_ids", b.ClientIDs).
		Msg("the lowest limits among the voters take effect")
	l.queue = append(l.queue, b.Command())
}

// foundingRules is the cluster version with which a new cluster begins. Every supported release
// knows it.
const foundingRules = 9

// foundingBounds returns the commands that set the first cluster version and the first bounds of a
// new market. It returns nil if the market has already started or has bounds, and in a simulation.
// The leader cannot wait for all replicas to report their table sizes, because a replica may be
// down. If the first bounds are too high, watchBounds lowers them later.
func (l *Leader) foundingBounds() []book.Command {
	if _, committed := l.r.Market().Bounds(); committed || l.r.Market().Phase() != 0 || l.r.Peers() == nil {
		return nil
	}
	raise := l.raiseRules(foundingRules)
	room, _ := l.r.Peers().RoomOfAll(book.Bounds{})
	return []book.Command{raise, room.Command()}
}
