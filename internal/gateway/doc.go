// Package gateway is the order entry of one replica: it turns what clients send over FIX and
// OUCH into commands of the state machine, and sends the answers. The replica's loop takes the
// commands and says which sessions have new reports; see Entry. Package web below this one
// submits the orders that come over REST.
//
// # The way of one order
//
//  1. port*.go: the ports accept connections while the replica serves, and refuse them otherwise.
//     refused_connections.go limits the connections of one address (package admission). rings.go
//     adds the clients that come through shared memory.
//  2. gateway.go: a connection that is let in goes to an event loop (package eventloop), with the
//     adapter of its protocol (packages fix and ouch below this one).
//  3. The adapter's acceptor checks the session's messages and turns an order into a book.Command,
//     which waits in the bounded inbox for the replica's loop. When the inbox is full, the
//     connections stop reading.
//  4. entry.go, Answer: the replica's loop has stored the reports on the order. The event loop
//     reads them from the report store and sends them.
//
// # Files by subject
//
//	FIX Logon     fix_logon.go (who, from where), fix_session.go (settings of a session),
//	              silent_holders.go (the old connection is at a frozen replica)
//	OUCH login    ouch_login.go, barrier.go (a replica that lags)
//	both          logons.go (sessions and accounts), tls.go, refused_logons.go (their log lines),
//	              outdated_logons.go and view_logon.go (those that their clients have given up)
//	look-ups      directory.go (what connections know of the state), instruments.go,
//	              histories.go (ExecIDs after a restore)
//	passwords     password.go (proofs), hashing.go (when and where hashes are computed),
//	              turns.go (how many at once), failed_logons.go, operators.go (operators' logins)
//	connections   gateway.go (both protocols), cancel_on_disconnect.go (sessions that stay away)
//	rates         request_times.go: what a session has sent over earlier connections
//	mass status   mass_status.go: a participant's share of them
//	market data   fix_market_data.go: the book for FIX requests; fix_trade_tape.go: the trades
//	settings      config.go; package logon has their keys and checks
package gateway
