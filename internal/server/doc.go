// Package server is one replica of the exchange: it connects order entry, the market and market
// data. Package consensus/replica runs the replica's loop: elections, replication and state
// transfer. This package is the application that the loop calls, and wires the parts below it.
//
// # The way of one order
//
//  1. gateway/fix: the bytes of a FIX connection go into a fix.Acceptor. It splits them into
//     messages, checks the session, and turns an order into a book.Command. gateway/ouch does the
//     same with an ouch.Acceptor. gateway/web does it for a request that httpapi has received.
//  2. gateway/eventloop: the command waits in the bounded inbox. When the inbox is full, the
//     connections stop reading. streams.go passes it to the leader, unless only that serves.
//  3. leading.go, Propose: on the leader, the loop takes the waiting commands, adds the time, and
//     encodes them. From here on the time is data, and equal on all replicas.
//  4. consensus replicates the commands. They are decided when a majority of the replicas has them.
//     A leader that has lost its permission notices it here, before it has answered a client.
//  5. replica.go, Apply: every replica executes the decided entries in the same order, with a
//     state.Executor. book.Market turns each command into events, which are equal on all replicas.
//     Replica.followed passes them to each part.
//  6. state.Outbox: every replica stores the events, once the durability policy allows it: messages
//     to clients in the report store (store/reports), feed messages in the feed store.
//  7. replica.go, Answer or Turn: on the client's replica, the event loop reads the report store
//     and sends each session's new messages. gateway/web answers the request that waits.
//  8. publish: every replica serves the feed from its store.
//
// # Parts
//
// No part can name Replica. Each declares what it needs in a struct of its own, also named Replica.
//
//	leader   what a leader proposes by itself: the market's start, days, phases, rules, ticks
//	publish  the feed's ports and line
//	peers    the comparison with the other replicas: states, clocks, versions, settings
//	httpapi  the HTTP ports: access, the status, operators' actions, the pages
//	metrics  /metrics, and the last hour for the operator's page
//	ports    opening a port, with its connection limits, proxies and TLS
//	ticker   calls at an interval
//
// # Files
//
//	what the loop calls   replica.go leading.go consensus.go state_transfer.go poison.go
//	wiring of the parts   leading.go publishing.go peers.go http.go outbox.go
//	order entry           order_entry.go web_orders.go logons.go
//	who takes clients     serving.go, and streams.go for their commands
//	beside the journal    archived.go old_ids.go records.go records_removal.go not_a_backup.go
//	beside the loop       prefault.go statements.go
//	after a restore       history.go history_exec_ids.go
//	operators             operate.go mandate.go event_log.go resign.go
//	the replica's file    own_file.go reload.go members.go own_names.go provider.go
//	what others read      status.go status_phases.go read_index.go
//	simulation            virtual.go virtual_journal.go, and host.go for what differs
//
// # Threads
//
// One goroutine with its own thread runs steps 3 to 6, and never waits for I/O. Everything else
// reads the data that it publishes. With fewer than 8 processors it also runs the event loop of
// steps 1 and 7, and it sends the feed's packet itself while there is little to send.
package server
