package rdmaio

// A WRITE does not involve the processor of the region's owner, so a sleeping owner does not notice
// it. A transport may offer one of two ways to wake the owner: Notifier or Ringer. If it offers
// neither, the owner has to poll.

// Notifier is a Provider that executes the peers' WRITEs in software, and so can wake the owner.
type Notifier interface {
	// NotifyWrites registers wake, which the transport calls after peers have written to the
	// protection domain's region. The region must be registered. wake may be called from any
	// goroutine, and must not block.
	NotifyWrites(pd PD, wake func())
}

// Ringer is a QueuePair that can wake a peer on the same host through a bell. A bell is an aligned
// 8-byte word in the peer's region that serves as a shared futex. The peer sets the bell to 1
// before it sleeps on it.
type Ringer interface {
	// Ring reads the bell at the offset in the peer's region, after the WRITEs that this pair has
	// already executed. If the bell is set, Ring tries to clear it, which needs RemoteWrite, and
	// wakes the peer. Ring produces no completion. It does nothing if the pair is not ready.
	Ring(offset uint64)
}
