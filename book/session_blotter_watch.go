package book

// BlotterWatcher is notified of the ended orders and the fills of REST clients. So it can keep them
// for longer than the blotters do, which are the market's own lists of those clients' recent orders
// and fills. The market calls the methods while it applies a command. The methods may read the
// market's sessions and participants, but must not keep the pointers that they get.
type BlotterWatcher interface {
	// Ended is called when an order ends.
	Ended(session uint16, o *WebOrder)
	// Filled is called for each fill. For a cancelled trade, it is called with a negated Qty and
	// Fee. The argument amends is true if the fill's order had already ended.
	Filled(session uint16, f *WebFill, amends bool)
}

// WatchBlotters sets a market's watcher. The watcher is not part of the replicated state.
func WatchBlotters(m *Market, w BlotterWatcher) { m.blotters.watcher = w }
