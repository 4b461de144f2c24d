// Package eventloop serves the connections of order entry. One event loop serves many sockets, and
// never waits for one of them. It knows no protocol: each connection has an Adapter.
//
// A connection begins with its handshake, in a goroutine of its own (start.go).
//
// # One step of a connection (conn.go)
//
//  1. Commands that found no room in the inbox are submitted again.
//  2. If none is left, one piece of input is read and given to the adapter. Its commands go into
//     the inbox (inbox.go), from which the replica's loop takes them.
//  3. If the socket has taken all earlier output, the adapter encodes the session's new reports,
//     and they are written (socket.go). delivered.go tells whether they have arrived.
//  4. A closed connection stays until the state machine has answered its end, so that no answer
//     meant for it is taken for one to the session's next connection.
//
// At a tick the adapter runs its timers, and learns whether the time of day has stepped (clock.go).
//
// # Who runs the steps
//
// An event loop (loop.go) finds the ready connections (poller_*.go), and gives each one step in
// turn. On a small machine the replica's loop runs the only event loop, through Group.Poll. On a
// large one a few goroutines run one each for the sockets (group.go), and the replica's loop keeps
// the connections through shared memory (rings.go). A simulation calls the steps itself
// (virtual.go).
//
// Some work has to wait: for a password's hash, the archive, or a look at the market. An adapter
// calls Conn.MayWait before it. The event loop then lends the connection to a goroutine, which
// repeats the step and gives the connection back.
package eventloop
