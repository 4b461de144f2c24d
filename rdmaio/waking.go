package rdmaio

// A WRITE does not involve its target's processor, so an owner that sleeps does not notice it. A
// provider may offer one of two ways to wake the owner. With neither, the owner has to poll.

// Notifier is a Provider whose own goroutines place the WRITEs of peers.
type Notifier interface {
	// NotifyWrites has wake called after WRITEs to the registered region of the protection domain
	// were placed. Any goroutine may call wake, which must not block.
	NotifyWrites(pd PD, wake func())
}

// Ringer is a QueuePair to a process of the same host. A bell is an aligned 8-byte word of a region
// that its owner sets to 1 before it sleeps on it, as on a futex that processes share.
type Ringer interface {
	// Ring looks at the bell at the offset of the peer's region, after the WRITEs that this pair
	// has placed. If the bell is set, Ring clears it and wakes the owner. It needs RemoteWrite,
	// gives no completion, and does nothing if the pair is not ready.
	Ring(offset uint64)
}
