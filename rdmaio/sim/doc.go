// Package sim is a provider in virtual time for tests and simulations. A whole group of processes
// runs in one goroutine, and one seed determines everything that happens.
//
// It keeps the contract of package rdmaio exactly, and uses all the freedom that the contract
// leaves. A request takes effect at a later virtual time than it was posted, so operations of
// different pairs overlap. A long WRITE may become visible in two steps, first with an arbitrary
// subset of its 8-byte words. A source that is not inline is read when the WRITE takes effect, not
// when it is posted, so a buffer that is reused too early shows. Requests in flight when a pair
// failed or its process died may still take effect in part, until the contract forbids it.
//
// # Terms
//
//	Network   the fabric and its clock; it runs events in order of virtual time
//	Provider  one process, one incarnation
//	fault     what a test causes at the present virtual time: Crash, Partition, Break and others
//	stray     a request still in flight after its pair failed, was reset, or lost its process
//
// A paused process is one that the test does not poll: others can still write its memory, and the
// requests that it posted still take effect. One seed, one configuration and one sequence of calls
// give one run: the package reads no clock, iterates over no map and starts no goroutine. Only one
// goroutine may call it.
//
// # Connections
//
// The two ends of a pair connect when both processes run, both have created their end in the
// protection domain, and neither direction between them is cut. An end that still belongs to an
// earlier incarnation of the peer must be Reset before it connects to the next one. The two
// directions fail independently: an end in StateError posts nothing, but the access that it granted
// remains.
package sim
