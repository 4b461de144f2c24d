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
