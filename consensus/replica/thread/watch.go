package thread

import "exchange/rdmaio"

// Watch gives a loop real-time priority, and wakes it, when another replica's process has died. The
// transport calls its methods from the thread that waits for such deaths.
type Watch struct {
	Turns *Turns
	Clock func() int64 // the loop's clock
	Wake  func()       // wakes the loop; may be nil if the loop's sleeps are short
}

// Begin makes the calling thread real-time, so that it runs at once when a process dies. The thread
// sleeps until then.
func (w *Watch) Begin() {
	w.Turns.makeCallerRealtime()
}

// Died gives the loop real-time priority, and wakes it.
func (w *Watch) Died(rdmaio.NodeID) {
	w.Turns.Hurry(w.Clock())
	if w.Wake != nil {
		w.Wake()
	}
}
