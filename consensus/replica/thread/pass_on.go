package thread

// PassOn lets another thread run the goroutine that a loop woke last. The Go scheduler keeps that
// one for the waker's processor, which a loop never gives up, and others take it only after a sleep
// of some 60 µs. An empty goroutine takes its place there.
func PassOn() { go func() {}() }
