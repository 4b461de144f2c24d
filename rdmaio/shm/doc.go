// Package shm is a transport for processes on one Linux host. A WRITE is a copy into memory that
// both processes map. The process that owns the memory does nothing, and may even be stopped.
//
// The owner loop is the goroutine that uses the Provider and polls it. A life page is a shared page
// in which a process shows that it is alive, and publishes its permissions and acknowledgements.
// The section "Terms" explains more words.
//
// # Fencing
//
// The processor refuses the writes of a peer without permission, as a network card would. The
// writer maps the owner's region, write-protects the mapping with a userfaultfd, and only then
// makes the mapping writable. It sends the userfaultfd to the owner, which grants or revokes the
// permission by an ioctl on the writer's addresses. When the revoking ioctl has returned, no store
// of the writer takes effect, whether the writer is running, is stopped, or was about to store. The
// store faults, and the fault becomes RemoteAccessError. The writer keeps a copy of the descriptor,
// so that its writes stay fenced when the owner dies. Probe tests this mechanism on a page of its
// own.
//
// The owner regards the writer as fenced if the ioctl returns 0 or ESRCH (the address space no
// longer exists). It also accepts ENOENT from a peer whose life page is marked dead, because that
// peer has unmapped the region. After any other result, ModifyAccess returns ErrNotFenced.
//
// A writer that was stopped in the middle of a copy would finish the copy as soon as it may write
// again. So a new grant takes effect only after the writer has acknowledged the last revocation in
// its life page. The writer acknowledges in each PollAsync and after a denied store, and at those
// times it is not in the middle of a copy. WRITEs that it posts earlier wait until the owner has
// seen the acknowledgement. A writer that has called PollAsync since the revocation does not wait.
//
// The kernel applies the ioctl to whatever memory is at the address, even if the descriptor was
// created for an earlier mapping. So the writer does not reuse the addresses of a mapped region
// while the owner's process may still hold a descriptor for them.
//
// Fencing protects against a peer that does not know of the revocation. It does not protect against
// a malicious peer, which could map the memory again.
//
// # Cost
//
// A permitted WRITE is only a copy: 64 bytes take about 13 ns, including the completion. Writing 64
// bytes to two peers takes 26 ns, of which the copies and a memory barrier take 5 ns. A denied
// WRITE faults (see fault_amd64.go) and costs about 3 µs.
//
// Moving a permission from one peer to another costs 57 ns for each page that the peer has touched
// since it mapped the region, and 9 ns for each other page. Regions use 2 MiB pages if the system
// has reserved enough of them (sysctl vm.nr_hugepages). The permission for 16 MiB then moves in 50
// µs. Otherwise pages have 4 KiB. If both processes have touched the whole region, moving the
// permission then takes 0.15 ms for 4 MiB and 0.58 ms for 16 MiB. Nothing has to be revoked from a
// process that has exited. After a grant, the first WRITE to each page causes a minor fault of 0.7
// µs.
//
// Transparent huge pages do not help: the kernel splits those of shared memory to protect them.
//
// # The window
//
// To keep failover fast, the owner does not unprotect a large region as a whole, but only a moving
// window of it. This applies to a region that is longer than WholeRegion and has no huge pages. The
// window has 1 MiB in eight parts, three of which are ahead of the part that is being
// written. It moves when the owner loop calls PollAsync, and when the writer asks the owner's
// listener. The permission for 16 MiB then moves from one process to another in 50 µs, however much
// was written. A WRITE outside the window waits, and so do the requests posted after it. PostSend
// does not block, and the completion comes when the window has moved. To the user this looks like a
// slow network: order, bounds and permissions are the same.
//
// The window has two costs. Each page faults again every time the log wraps around, and a stopped
// owner accepts writes only within the window. A writer of 64 bytes at a time sees no difference at
// the median, and 2 µs at p99. A writer of several GB/s has to wait for the owner. So shorter
// regions, and all regions with huge pages, are granted as a whole. Provider.Fencing reports which
// method is in use.
//
// # Weaker guarantees than a card's
//
//   - The reader itself checks the permission to read, in a word that the owner sets. The owner can
//     write-protect its memory, but cannot hide it. So a READ that races with the revocation of
//     RemoteRead may still return data. That is safe because a READ changes nothing in the owner's
//     memory. No code may depend on a READ being refused.
//   - The memory of a dead owner still accepts writes until the writer notices the death. So
//     Success does not mean that the owner is alive, only that its memory has the bytes. Data that
//     was written to a dead incarnation is lost. Once the death has been noticed, every request to
//     that incarnation fails. A new incarnation starts with new memory.
//
// # Death
//
// Each process holds a robust futex, the life word, in a page that its peers map. When the process
// is killed, the kernel marks that word before it frees the memory. A peer sees the mark with one
// load, in PostSend and PollAsync. A pidfd also reports the death, but later, and does not depend
// on the life word. The mark only proves that one thread has died. So the transport revokes the
// dead process's permissions before it reports PeerDown, and after PeerDown that process cannot
// write to this process's memory. A stopped process is not dead, and its pairs stay ready.
//
// Config.Watch can wake a sleeping owner loop when a peer dies. A thread then waits on the peer's
// life word, and the kernel wakes that thread.
//
// The kernel marks the word 0.1 ms after a SIGKILL (p50), and PeerDown is reported 0.03 ms later.
//
// # Restart
//
// A region exists as long as its Provider. A restarted process has a new incarnation and new zeroed
// memory, for which no peer has a permission. It never maps the old memory again. Peers unmap the
// old memory when they notice the death, and then the system frees it. So the data in a dead
// process is lost, and the other replicas must bring its successor up to date before it counts
// towards a majority.
//
// Even if all processes crash, they leave nothing that the next start would have to remove. The
// transport creates no named file, either in /dev/shm or in the cluster's directory.
//
// # Connections
//
// Processes find each other through abstract Unix sockets, which disappear when the process is
// killed. A socket's name is derived from the cluster's directory (its device and inode, not its
// path) and the process's id. Regions are memfds, which are passed over the sockets. So all
// processes must share the directory, a network namespace and a user. A second process with the
// same id is refused, because the socket's name is taken.
//
// Containers have their own network namespace by default, so start them with --network host or
// container:NAME. Members in different network namespaces see each other's lock on the directory,
// and Problem reports the cause. Different PID namespaces work from Linux 6.5 on. With an older
// kernel, Problem reports that cause too.
//
// A pair becomes ready only when both owner loops have polled. A process that is stopped, or does
// not poll, does not connect to any peer.
//
// # Terms
//
//	listener    the goroutine that accepts peers, sends them the regions, and receives their fences
//	caller      the goroutine that connects to one peer, maps its regions, and watches for its death
//	link        a caller's connection to one incarnation of a peer
//	life page   a shared page with a process's life word, permissions and acknowledgements
//	armed       mapped, and write-protected by a userfaultfd
//	fence       the owner's handle for protecting and unprotecting one peer's armed mapping
//	open        not write-protected
//	part        the unit in which a window moves: an eighth of the window
//	want        a window request: the part that a writer needs, which it publishes in its life page
//	wait queue  the requests that wait for the window to move, or for a grant to take effect
//
// The listener and the callers leave their results for the owner loop, which takes them when it
// polls. Only the owner loop changes the state of a pair.
//
// # Tests
//
// EXCHANGE_REVOCATIONS sets how often the tests revoke the permission of a writer in a tight loop.
// The default is 10,000 times, and 3,000 times in the test with a window.
package shm
