package thread

// PassOn lets another thread quickly run the goroutine that the replica's loop has just woken. The
// Go scheduler reserves the most recently woken goroutine for the waker's processor, and the loop
// never gives that processor up. Other threads would steal the goroutine only after about 60 µs.
// PassOn starts an empty goroutine, which takes over the reserved slot.
func PassOn() { go func() {}() }
