// Package thread sets up the thread that a replica's loop runs on. The thread gets exact sleeps
// that other threads can interrupt, short time slices, and a processor at once when the leader has
// died. The type Awake keeps the host's processors out of deep sleep.
//
// Replicas share processors with each other, with clients, and with a leader that is being killed.
// The kernel needs a processor for some milliseconds to end that process. An ordinary thread that
// wakes up meanwhile has to wait for the scheduler's next tick (4 ms), or for the end of another
// thread's time slice.
//
// So for 2 ms after a replica has died, the loop is a real-time thread, which takes the processor
// from any ordinary thread. It uses SCHED_RR with the lowest priority of that class. A separate
// thread, which sleeps until then, changes the loop's class, because the loop itself may be waiting
// for a processor. The loop also asks for the same 2 ms when an election begins. At all other times
// it is an ordinary thread. A polling leader must not take the processor from its own connections,
// and a follower must not take it from its leader.
//
// Real-time priority needs root, CAP_SYS_NICE, or an RLIMIT_RTPRIO (`ulimit -r`) of 2. Without it,
// the loop only gets short time slices (from Linux 6.12 on). On systems other than Linux, the
// package changes no scheduling.
package thread
