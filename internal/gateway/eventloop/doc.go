// Package eventloop serves the connections of order entry. One event loop serves many sockets, and
// never blocks on any of them. The package knows no protocol, and leaves that to each connection's
// Adapter.
//
// A connection begins with its handshake, in its own goroutine (start.go). After that, it does its
// work in short steps.
//
// # One step of a connection (conn.go)
//
//  1. The connection resubmits the commands for which the inbox had no room. The inbox is the queue
//     from which the replica's loop takes commands (inbox.go). A Logon may have to wait longer
//     (logon_pace.go).
//  2. If no commands are left over, the connection reads some input, passes it to the adapter, and
//     submits the resulting commands.
//  3. If the socket has taken all earlier output, the adapter encodes the session's new reports,
//     and the connection writes them (socket.go). The file delivered.go detects lost output.
//     While its firm has a backlog, the connection sends less often (gather.go).
//  4. A closed connection keeps its session until the market has confirmed the disconnect.
//     Otherwise the session's next connection could receive an answer that was meant for the closed
//     one.
//
// At each periodic tick, the adapter runs its timers and is notified if the clock has jumped
// (clock.go). The connection also notes whether its input waits, for the status (backlog.go).
//
// # Who runs the steps
//
// An event loop (loop.go) finds the ready connections (poller_*.go), and runs one step of each. On
// a small machine, the replica's loop runs the only event loop through Group.Poll. On a large
// machine, a few goroutines run further event loops for the sockets (group.go), and the replica's
// loop serves only the shared-memory connections (rings.go). A simulation runs the steps itself
// (virtual.go).
//
// Some work blocks, such as hashing a password or reading the archive or the market. An adapter
// calls Conn.MayWait before such work. The event loop then lends the connection to a goroutine,
// which repeats the step and gives the connection back.
package eventloop
