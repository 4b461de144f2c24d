// Package thread sets up the one thread that a replica's loop runs on: sleeps that last as long as
// asked for and that others can end, short time slices, and a processor at once when the leader has
// died. Awake keeps the host's processors out of deep sleep.
//
// Replicas share processors with each other, with clients, and with a leader that is being killed:
// the kernel needs a processor for some milliseconds to end that process. An ordinary thread that
// wakes up then waits for the scheduler's next tick (4 ms) or for another thread's time slice to
// end. So for 2 ms after a death the loop is a real-time thread (SCHED_RR, the lowest priority of
// that class), which takes the processor from an ordinary thread. A separate thread, which sleeps
// until then, changes the loop's class, because the loop itself may be waiting for a processor. At
// all other times the loop is ordinary: a leader that polls must not take the processor from its
// own connections, nor a follower from its leader.
//
// Real-time priority needs root, CAP_SYS_NICE, or an RLIMIT_RTPRIO (`ulimit -r`) of 2. Without it
// the loop only has short time slices (from Linux 6.12 on). On other systems than Linux the package
// changes nothing.
package thread
