package book

// BlotterWatcher is told what the blotters get, so that it can keep that for longer than they do.
// Its methods are called within a command. They may read the market's sessions and participants,
// and must not keep their arguments.
type BlotterWatcher interface {
	// Ended gets an order when it ends.
	Ended(session uint16, o *WebOrder)
	// Filled gets each fill, and for a cancelled trade one whose Qty and Fee are negated. amends
	// says that the order has ended before.
	Filled(session uint16, f *WebFill, amends bool)
}

// WatchBlotters gives a market its watcher, which is no part of the state.
func WatchBlotters(m *Market, w BlotterWatcher) { m.blotters.watcher = w }
