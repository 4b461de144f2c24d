package waitset

import "time"

// Application is implemented by a replica's application that puts its clients' sockets into the Set
// of the replica's loop.
type Application interface {
	// WaitIn is called once, before the loop's first iteration. It returns the longest sleep that
	// the application's timers allow.
	WaitIn(*Set) (time.Duration, error)
	Poller
}

// Poller is implemented by a replica's application that says when the loop has to poll for it.
type Poller interface {
	// Polls reports whether the application has work at present that would not wake the loop, such
	// as a client that writes into shared memory.
	Polls() bool
}

// Dozer is implemented by a replica's application that can trade a little latency in a quiet
// cluster for processor time. It matters only for a loop that has no Set, and so has to nap.
type Dozer interface {
	// Dozes is called once, when the replica is created. If it returns true, the loop may call the
	// application only every 20 ms, unless the loop is woken or Polls is true.
	Dozes() bool
	Poller
}
