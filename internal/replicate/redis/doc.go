// Package redis replicates an unmodified redis-server. Each replica has one, which only this
// process uses; clients connect to the replica.
//
// A command passes these steps on the leader:
//
//  1. session.go passes it to redis-server, on a connection of the client's own. The loop does that
//     itself while it can (direct_*.go).
//  2. redis-server executes it. What it changed appears in the replication stream, which stream.go
//     receives as if it were a replica.
//  3. The loop proposes the stream (application.go).
//  4. The answer waits in the session until everything that it may depend on is decided (fence.go).
//
// On a follower feed.go sends the decided stream to redis-server as if it were its master. So all
// servers have the same data at the same offset of one stream, and a change of leader (role.go) is
// a partial resynchronisation, which takes no longer with more data.
//
// Scripts and settings are in no replication stream. They have entries of their own in the log
// (definitions.go).
//
// Every replica also answers like Redis Sentinel (caller.go, sentinel.go). The oldest version among
// the servers leads (peers.go), and a server that has refused a write never does (watch.go).
//
// A leader executes before the cluster has decided. When it loses the lead, redis-server may have
// something that is never decided. Its offset shows that, and then the replica takes the state of
// another one (state.go).
//
// # Other files
//
//	the server    server.go (its process), version.go, connection.go (this process's own)
//	a session     requests.go and syntax.go (read commands), replies.go (reads answers),
//	              batch.go (commands that were sent at once)
//	commands      commands.go (which are refused or special), reread.go (XREADGROUP with an id),
//	              defining.go and pending_scripts.go (scripts and settings)
//	the stream    effects.go (on its way to the loop), times.go (how long a decision takes)
//	Sentinel      sentinel_client.go (one connection)
//	for drills    client.go (a plain client of any Redis server)
package redis
