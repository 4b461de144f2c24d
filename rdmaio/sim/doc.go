// Package sim is a transport in virtual time, for tests and simulations. All processes of a cluster
// run in one goroutine, and one seed determines everything that happens.
//
// The package follows the contract of package rdmaio, and uses all the freedom that the contract
// leaves:
//
//   - A request takes effect at a later virtual time than it was posted, so the operations of
//     different pairs overlap.
//   - A long WRITE may become visible in two steps. The first step writes an arbitrary subset of
//     its 8-byte words.
//   - Unless a WRITE is inline, its source is read when it takes effect, not when it is posted.
//     This exposes a caller that reuses a buffer too early.
//   - Requests that are in flight when a pair fails or its process dies may still take effect,
//     wholly or in part, for as long as the contract allows.
//
// # Terms
//
//	Network   the simulated network and its clock; it runs events in the order of virtual time
//	Provider  one incarnation of one process
//	fault     a failure that a test causes at the current virtual time, such as Crash or Partition
//	place     to execute a request in the peer's memory
//	stray     a WRITE that is still in flight after its pair failed or was reset, or its sender died
//
// To pause a process, a test stops polling it. Other processes can still write to its memory, and
// the requests that it has posted still take effect.
//
// The same seed, configuration and sequence of calls always give the same run, because the package
// reads no clock, iterates over no map and starts no goroutine. Only one goroutine may call it.
//
// # Connections
//
// The two ends of a pair connect when both processes are running, both have created their end in
// the protection domain, and neither direction between them is cut. An end that was connected to an
// earlier incarnation of the peer needs a Reset before it connects to the next incarnation. The two
// directions fail independently: an end in StateError cannot post, but the permissions that it
// granted stay in effect.
package sim
