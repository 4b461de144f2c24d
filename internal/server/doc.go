// Package server is one replica of the exchange: it connects order entry, the replicated state
// machine and market data. Package consensus/replica runs the replica's loop: elections,
// replication and state transfer. This package is the application that the loop calls.
//
// # The way of one order
//
//  1. gateway/fix: the bytes of a FIX connection go into a fix.Acceptor. It splits them into
//     messages, checks the session, and turns an order into a book.Command.
//     gateway/ouch does the same with an ouch.Acceptor.
//  2. gateway/eventloop: the command waits in the bounded inbox. When the inbox is full, the
//     connections stop reading. streams.go passes it to the leader, unless only that serves.
//  3. replica.go, Propose: on the leader, the loop takes the waiting commands, adds the time, and
//     encodes them. From here on the time is data, and equal on all replicas.
//  4. consensus replicates the commands. They are decided when a majority of the replicas has them.
//     A leader that has lost its permission notices it here, before it has answered a client.
//  5. replica.go, Apply: every replica applies the decided commands in the same order.
//     book.Market.Apply turns each command into events, which are equal on all replicas.
//  6. outbox.go: every replica stores the events: messages to clients in the report store
//     (reports/store.go), feed messages in the feed store (marketdata/feed).
//  7. gateway/eventloop: on the client's replica, the event loop reads the report store and sends
//     each session's new messages.
//  8. feed.go: every replica publishes the feed from its store. marketdata/web serves it over
//     WebSocket and REST.
//
// # Files by subject
//
//	order entry         gateway/: FIX and OUCH connections, sessions, logons; order_entry.go connects it
//	orders over REST    gateway/web: the private routes and the channel user; web_orders.go connects it
//	who serves          serving.go: when this replica takes connections; streams.go: their commands
//	reports             reports/: the messages to clients, and their transfer to another replica
//	older messages      archive/: reports and feed on disk; archived.go connects it
//	older client ids    oldids/: on disk, and how requests wait for them; old_ids.go connects it
//	the application     replica.go outbox.go leadership.go bounds.go clockwatch.go consensus.go
//	state transfer      state_transfer.go: the exchange's part of it
//	comparison          state_compare.go and feed_compare.go: replicas must have equal states and feeds
//	trades and candles  feed_figures.go: kept from day to day, as a part of the state
//	market data         feed*.go, isolation.go (no market data without contact to a majority)
//	web page            page.go, package page: the market and the replicas, in a browser
//	administration      http.go status.go books.go hashes.go reload.go resign.go; operate.go serves package admin
//	access              access.go: who may use which route; names.go: the members' addresses
//	monitoring          health.go metrics*.go order_times.go profiler.go build.go
//	configuration       package config has every setting; provider.go and tls.go apply them
//	simulation          virtual.go: a replica in virtual time; host.go what differs
//
// # Threads
//
// One goroutine with its own thread runs steps 3 to 6, and never waits for I/O. Everything else
// reads the data that it publishes. With fewer than 8 processors it also runs the event loop of
// steps 1 and 7, and it sends the feed's packet itself while there is little to send.
package server
