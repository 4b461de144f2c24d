package leader

import "exchange/book"

// The settings limits.orders and limits.client_ids give the sizes of a replica's tables. The limits
// at which orders are rejected are called the bounds. They are separate from these sizes, and are
// recorded in the log. The leader proposes the lowest settings among the voters as the bounds. So
// replicas with different configuration files reject the same orders, and a journal replays with
// the same results after the settings have changed.

// watchBounds proposes new limits on the numbers of orders and client order ids (book.Bounds), so
// that the limits follow the smallest tables among the voters. It raises a committed limit only
// after every voter has reported its table sizes.
func (l *Leader) watchBounds() {
	inEffect, committed := l.r.Market().Bounds()
	if !committed {
		inEffect = book.Bounds{}
	}
	b, all := l.r.Peers().RoomOfAll(inEffect)
	if committed && !all {
		b = b.Min(inEffect)
	}
	if committed && b == inEffect {
		return
	}
	l.r.Log.Info().Int("orders", b.Orders).Int("client_ids", b.ClientIDs).
		Msg("the lowest limits among the voters take effect")
	l.queue = append(l.queue, b.Command())
}

// foundingBounds returns the command that sets a new market's first limits for orders and client
// order ids (book.Bounds). It returns nil if the market has such limits, and in a simulation.
//
// The leader cannot wait for all replicas to report their table sizes, because a replica may be
// down. If the first limits are too high, watchBounds lowers them later.
func (l *Leader) foundingBounds() []book.Command {
	if _, committed := l.r.Market().Bounds(); committed || l.r.Peers() == nil {
		return nil
	}
	room, _ := l.r.Peers().RoomOfAll(book.Bounds{})
	return []book.Command{room.Command()}
}
