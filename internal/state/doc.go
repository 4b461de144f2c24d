// Package state owns a replica's state, which is a market with its stores of reports and feed
// messages. It is the only package that executes log entries, and the only one that knows the
// layout of a snapshot. The live replica, state transfers, the readers of the journal and backups
// all use it.
//
//	outbox := state.NewOutbox(cfg, reports.New(cfg.Limits.ReportsPerSession), nil)
//	var executor state.Executor
//	err := executor.Execute(market, payload, func(c *book.Command, events []book.Event) {
//		outbox.NoteCommand(market, c)
//		outbox.Take(market.WithTradeLog(events))
//	})
//
// Unless its comment says otherwise, a type is not safe for concurrent use. Other goroutines may
// read the outbox's stores.
//
// # Terms
//
//	payload   the commands of one entry of the log
//	to file   to put events into the report store and the feed store, where clients read them
//	held      applied and packed, but not filed until the durability policy releases the entry
//	piece     a part of the two stores, which another replica loads before the snapshot
//
// # Files
//
//	entry.go          decoding and executing an entry
//	outbox.go         filing events
//	held.go           events that wait for their release; event_queue.go keeps their order
//	figures.go        trades and candles that outlive a day
//	history.go        the marks of restores in the log
//	rejections.go     counts of rejected requests
//	archived_*.go     the feed and the orders' optional fields in the archive
//	snapshot.go       the layout of a snapshot: how it is written and read
//	copy.go           a state at one moment, for the disk or for another replica
//	since.go          the messages that the other replica already has
//	rebuilt.go        the market of such a copy, made from an earlier snapshot and the journal
//	staged.go         a state that is being loaded
//	early_orders.go   the replay of orders from before the log recorded the limits
//	stored.go         a state that is loaded only to learn which files it needs
//	memory.go         the reuse of a market's memory
//	reserve.go        making large tables without holding up the loop
package state
