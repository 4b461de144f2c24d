// Package verbs is a provider for RDMA cards, through libibverbs: InfiniBand, RoCEv2, and the
// kernel's Soft-RoCE where there is no card. It is built with the tag verbs, on Linux, with cgo. In
// other builds Open returns an error that says so.
//
// # The choice of the card
//
// Open takes the port that has the IP address of Config.Listen: on RoCE the port with that address
// in its GID table, and on InfiniBand the port below the IPoIB interface with that address. Open
// fails if that port is down. If no port has the address, or it is a loopback or wildcard address,
// Open takes the first active port. Config.Device and Config.Port limit the ports that Open looks
// at, and Config.GIDIndex replaces its choice of the GID. Config.Notice receives the result.
//
// The package has been tested on Soft-RoCE and on a fake card, and never on a real card.
//
// # Two connections for each pair
//
// A refused request stops both ends of a reliable connection. So each pair has two connections: our
// requests leave by the outgoing one (called way in the code), and the peer's requests arrive by
// the incoming one (called gate). ModifyAccess sets the access flags of the gate, which never
// sends. So a refusal stops only the refused direction, and Reset restores it: the way goes through
// ERROR, is drained, goes through RESET and INIT, and asks the peer's host to open its gate again.
// Goroutines answer such requests, not the owner loop. So a busy owner delays nobody, and a stopped
// one only peers that need a new connection.
//
// Each rdmaio.PD is a protection domain of the card, with one region that peers can access. Other
// memory that the provider allocates is registered in all domains, but for local use only.
//
// # Fencing
//
// A revocation changes the gate's flags in RTS (fast path). Where the card refuses that, and with
// Config.AlwaysCycle, the gate goes to ERROR and RESET (slow path) and is connected again when the
// peer asks. If that fails too, the queue pair is destroyed; if even that fails, the result is
// ErrNotFenced. When a card has confirmed the command, nothing more of the revoked writer is
// written. Soft-RoCE confirms while another CPU may still be copying a packet, so the provider then
// runs on every CPU once: see quiesce. This needs a kernel that is not preempted within its own
// code (PREEMPT_NONE or PREEMPT_VOLUNTARY, the defaults of distributions). Open checks that, and
// fails on any other kernel.
//
// The flags do not distinguish grants: a request that the card sends again after a lost packet
// would be accepted under the next grant. So when RemoteWrite is granted again on a connection on
// which it was revoked, the gate is first closed, as by the slow path.
//
// The peer is notified that its gate was closed: its outstanding requests, or its next one,
// complete with RemoteAccessError, as by the fast path. There is one difference: a peer that got
// the permission again before it posted anything sees one refusal and needs one Reset. While the
// notification cannot be delivered, such a request ends with RetryExceeded.
//
// # Death
//
// Processes exchange queue pair numbers, keys and addresses over TCP at Config.Listen. rdma_cm is
// not used. A broken TCP connection alone proves nothing. PeerDown is reported when the peer's
// system then answers that nobody listens any more at the address of that incarnation, or when a
// newer incarnation has appeared. Before that the gates are closed, and an incarnation that was
// reported dead is never accepted again. So even a wrong answer from the network does no harm. A
// host without power answers nothing: there is no event, and requests to it end with RetryExceeded
// after Config.UnreachableAfter.
//
// So an address must belong to the process itself. With a forwarder that answers for the process,
// dead or alive, this detection does not work.
//
// The TCP exchange is neither encrypted nor authenticated beyond names, and neither is RDMA. Use a
// network that belongs to the cluster alone.
//
// # Weaker guarantees, and why they are safe
//
//   - Success means that the peer's card has the WRITE, and that every READ on that pair and every
//     later WRITE comes after it. The peer's processor sees it one bus transfer later. No decision
//     depends on what an owner has not seen yet.
//   - libibverbs does not specify the order in which the bytes of separate WRITEs become visible to
//     a process that polls memory; ibv_query_qp_data_in_order is about the bytes of one WRITE.
//     Cards keep the order of posting, but nothing depends on that alone: see the memory model of
//     rdmaio.
//   - A request that begins or ends inside a word is posted as up to three pieces, so that no
//     aligned word is torn, whatever units the card copies. When it fails, one of the pieces may
//     have been written, as the contract says of every failure.
//   - With Config.Batch a request is started by the next Poll of its completion queue, not by
//     PostSend. WRITEs that are posted without a later Poll are never sent.
//
// # Terms
//
//	way      the connection by which our requests leave
//	gate     the connection by which one peer accesses one of our regions
//	host     answers peers that connect over TCP, and opens gates
//	caller   connects to one peer's host, asks for gates, and notices its death
//	piece    memory that the provider allocated, or a part of a request
//	lane     requests of one pair that wait to be posted in one call
//	cut      to stop a connection so that nothing more passes it
package verbs
