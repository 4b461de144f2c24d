// Package rdmaio defines one-sided access to the memory of other processes: a process WRITEs and
// READs the memory of another one, and that process's CPU takes no part, as with an RDMA card. The
// names are those of libibverbs. The package does not depend on consensus.
//
// Providers: shm (processes of one host), tcp (any hosts), verbs (RDMA cards) and sim (virtual
// time, determined by a seed). The contract is stated here and on each method. Package rdmaiotest
// has it as tests, which every provider passes.
//
// # Terms
//
//	Provider          a process's access to the fabric (the verbs' device context)
//	protection domain separates regions: a queue pair reaches only the region of its own domain
//	MemoryRegion      memory of this process that peers can access
//	QueuePair         this process's end of a reliable connection to one peer, in one protection domain
//	WorkRequest       one WRITE or READ; its result is a Completion in a CompletionQueue
//	Access            what a peer may do with this process's region; set by the owner for each queue pair
//
// # Memory model
//
//  1. The WRITEs of one queue pair take effect in the order in which they were posted: whoever sees
//     a byte of a later WRITE sees every byte of an earlier one. RDMA cards do this, but libibverbs
//     only guarantees the order of WRITEs to the same bytes. So data that an owner uses because of
//     a later WRITE must itself show that it is complete and current.
//  2. The bytes of one WRITE become visible in any order, so a reader may see it torn, that is, in
//     part. An aligned 8-byte word is never torn. Longer data needs a checksum.
//  3. A Success completion means that the WRITE is complete and visible to the owner and to every
//     READ that starts later. Before it, any part may be visible. After a failed completion any
//     part may have been written, but nothing is written after the ModifyAccess that denied it has
//     returned.
//  4. A READ posted after a WRITE on the same pair sees it; a READ posted before does not. A later
//     READ of a pair never returns older data than an earlier one. READs and WRITEs of different
//     pairs are not ordered.
//  5. A READ may see a concurrent WRITE torn, as in 2.
//  6. After a revocation nothing more is written: see QueuePair.ModifyAccess.
//  7. RemoteAccessError means that the owner denied access, so another peer may have it.
//     RetryExceeded means that the peer is dead or cut off. It does not mean that access was
//     denied.
//
// A WRITE does not wake an owner that sleeps, except by Notifier or Ringer.
//
// # Identity
//
// Clusters, processes, grants and connections are identified by themselves, never by a path,
// number, address or handle, which the system may reuse as soon as it is free.
//
//  1. Two clusters never access each other's memory, even on one host and with equal names.
//  2. A restarted process has a new incarnation, new zeroed regions, and has granted nothing. It
//     inherits no permission, no request, and nothing that its peers knew about the earlier one.
//     Its death is reported like the first one.
//  3. A WRITE belongs to the grant under which it was posted, and a request to its connection. What
//     is left of it never takes effect under the next grant or connection.
//
// # Time and size
//
//  1. A peer is silent when there was no sign of life for as long as the provider was configured to
//     wait. Progress is a sign of life: a request may take any time while more of it arrives.
//  2. Poll and PollAsync both check the time: a caller that uses only one of them does not wait
//     longer.
//  3. A request may be as long as the peer's region. Success covers all of its bytes.
//  4. A shortage in the system (descriptors, memory) only delays the request that needs them. It
//     uses no processor time while it waits, and nothing is lost.
package rdmaio
