package rdmaio

// Replier is a QueuePair on which the owner of a region can send one word back to the peer. The
// word travels on the connection that carries the peer's requests. Over TCP that saves packets,
// because a connection with traffic in both directions needs fewer bare acknowledgements.
type Replier interface {
	// Reply raises the peer's result of Replied to the word, and wakes the peer. It returns false
	// if it cannot do that now, for example because the connection is busy. The word is lost if
	// the connection fails. Any goroutine may call Reply, even after Provider.Close, and it never
	// waits for the network.
	Reply(word uint64) bool
	// Replied returns the highest word that the peer has sent since this pair became ready. It
	// returns 0 if the pair is not ready, so the word never comes from an earlier incarnation.
	Replied() uint64
}
