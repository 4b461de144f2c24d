// Package tcp is a transport for processes on any hosts. It implements the queue pairs of package
// rdmaio in software, over TCP.
//
// # How it works
//
//  1. Each end of a queue pair opens its own connection, on which it sends its requests. Two
//     protection domains never share a connection, so small control writes do not wait for large
//     writes.
//  2. PostSend encodes the request into the pair's buffer. The owner loop's next Poll sends all
//     posted requests in one system call, and reads the responses that have arrived. PollAsync does
//     the same, at most once per millisecond. The loop does this itself, without blocking, also
//     with TLS. Passing a request to another goroutine would cost 5 to 20 µs on two busy cores,
//     which is as much as the round trip.
//  3. At the other end, a background goroutine reads the requests, executes them on the region, and
//     responds with the count of completed requests. So that process's owner loop may sleep or work
//     meanwhile, as with a card. But the process must be running. If it is stopped, its peers get
//     RetryExceeded after Config.Unreachable, whereas a card would continue to write. That is safe,
//     because no unfinished request is reported as successful.
//  4. An unsignaled WRITE that succeeds gets no response of its own. The next response counts it.
//  5. The owner may also send a word of its own among the responses (rdmaio.Replier).
//
// The loop of package replica sleeps on the sockets (Provider.ServeFrom), and executes the requests
// of step 3 itself. The background goroutines then do so only while that loop is busy for long.
//
// # Fencing
//
// A WRITE is sent in pieces of at most 64 KiB. Each region has a lock, which is held both
// to write a piece and in ModifyAccess. Under that lock, a piece is written only if all these
// conditions hold:
//
//   - It arrived on the pair's current connection.
//   - The writer's incarnation is the one that was granted the permission, and still has it.
//   - The piece carries the current write epoch. Each revocation begins a new write epoch, and the
//     writer uses the new epoch only after it has been notified. (This epoch is not related to
//     Config.Epoch.)
//
// So when ModifyAccess has returned, no WRITE that was posted before can write, even if the
// permission is granted again. Data that waits in a socket's buffer is checked when it is read. If
// the owner refuses a request, the writer's pair goes to StateError with RemoteAccessError, and its
// Reset opens a new connection. If a connection breaks, or has no response for Config.Unreachable,
// the status is RetryExceeded.
//
// # Silence
//
// The owner responds to a request when it is complete, and sends signs of life while a long request
// is arriving. So a WRITE may take any time, and times out only if it makes no progress. An
// acknowledgement by the peer's TCP stack is not a sign of life, because the kernel also sends
// those for a stopped process.
//
// Poll and PollAsync both check the timeout. The time between two checks counts for at most a sixth
// of the timeout, so that a pause of this process's own loop is not mistaken for the peer's
// silence. If the round trip to a peer takes 5 ms or more, the timeout grows by one second plus
// eight round trips, and by at most 5 s.
//
// A pair's new connection replaces the old connection under the region's lock, before the pair
// becomes ready. So a request that was posted before a Reset cannot take effect after the pair is
// ready again.
//
// # Death
//
// PeerDown is reported only when the transport knows that the process has ended. There are three
// cases:
//
//   - The process announces that it is closing.
//   - A newer incarnation of the process appears.
//   - All connections with the process have ended, and its host refuses a new connection. A process
//     keeps its listening socket open as long as it runs.
//
// The last case can be wrong if a network device refuses connections on behalf of the host. So the
// transport also revokes the peer's permissions, as ModifyAccess does. If the peer answers again,
// it gets a new PeerUp with the same incarnation.
//
// # Memory
//
// Each aligned 8-byte word is written with one store. Longer data may be seen torn at any word
// boundary. A revocation may come between two pieces of a WRITE.
//
// # TLS
//
// With Config.TLS, both ends present certificates, and a member is accepted only with a certificate
// for its own name (see MemberName). Without TLS, anybody who can reach the port can pose as a
// member. So omit TLS only on a network that only the members can reach.
package tcp
