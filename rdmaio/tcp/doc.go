// Package tcp is a provider for processes on any hosts: software queue pairs over TCP, with the
// contract of package rdmaio.
//
// # How it works
//
//  1. Each end of a queue pair has its own connection, on which it posts; the peer's end has
//     another one. Two protection domains never share a connection, so small control writes do not
//     wait behind large ones.
//  2. PostSend encodes the request into the pair's buffer. The next Poll or PollAsync of the owner
//     loop passes all posted requests to the system in one write and reads the answers that have
//     arrived. The loop does this itself, without blocking and without another goroutine: to hand a
//     request to one costs 5 to 20 µs on two busy cores, as much as the round trip. (With TLS, two
//     goroutines for each connection do it through bounded buffers.)
//  3. At the other end a goroutine of the provider, not the owner loop, reads the requests, writes
//     them to the region and answers with the number of completed requests. So the owner loop may
//     sleep or work meanwhile, as with a card. But the process must run: nobody answers for a
//     stopped process, and its peers get RetryExceeded after Config.Unreachable, where a card would
//     continue to write. That is safe, because no request is reported complete that was not.
//
// # Fencing
//
// One lock for each region protects both the writing of a piece and ModifyAccess. Under that lock,
// a piece is written only if
//
//   - its connection is the pair's current one,
//   - the writer's incarnation is the one that got the permission, and still has it,
//   - the piece was posted in the present epoch. Each revocation begins a new epoch. The writer is
//     notified of it, and marks requests with the new epoch only after that.
//
// So when ModifyAccess has returned, nothing that was posted before is written any more, even after
// the permission was granted again. Data in a socket's buffer is checked when it is read. A refused
// request is answered with a NAK: the writer's pair goes to StateError with RemoteAccessError, and
// its Reset makes a new connection. A connection that breaks, or on which nothing is answered for
// Config.Unreachable, gives RetryExceeded.
//
// # Silence
//
// The owner's goroutine answers a request when it is complete, and sends signs of life while a
// longer one arrives. So a write may take any time, and fails only when none of it arrives. An
// acknowledgement by the peer's TCP stack is no sign of life, because a stopped process has those
// too. Poll and PollAsync both check the time, and count only the time between their calls: a loop
// that stood still asks its peer again before it gives it up. A peer that is 5 ms or more
// away gets a second longer, and eight round trips.
//
// A new connection of a pair ends the older one under the same lock, before it is ready. So what
// was posted before a Reset cannot take effect after it.
//
// # Death
//
// PeerDown is reported only when the provider knows that the process ended: when the process says
// that it closes, when a newer incarnation of it appears, or when all its connections have ended
// and its host refuses a new one. (A process keeps its listening socket as long as it runs.) A
// network device that refuses connections in the host's name can make the last case wrong.
// Therefore the peer's permissions are revoked, as by ModifyAccess, and the peer is reported up
// again, with the same incarnation, when it answers.
//
// # Memory
//
// Whole aligned words are written with atomic stores. Longer data may be seen torn at any word
// boundary. A write is split into pieces of at most MaxPiece bytes; a revocation may come between
// two pieces.
//
// # TLS
//
// With Config.TLS both ends show certificates, and a member is accepted only with the certificate
// for its own name: MemberName. Without TLS anybody who can reach the port can take a member's
// place, so use that only on networks that only the members can reach.
package tcp
