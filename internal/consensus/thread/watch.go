package thread

import "exchange/rdmaio"

// Watch wakes a replica's loop when another replica's process has died. If real-time priority is
// configured and allowed, it also gives the loop that priority. The transport calls its methods
// from the thread that waits for such deaths.
type Watch struct {
	Turns *Turns
	Clock func() int64 // the loop's clock
	Wake  func()       // wakes the loop; may be nil if the loop's sleeps are short
}

// Begin gives real-time priority to the calling thread, which waits for the deaths of other
// replicas. The thread can then run as soon as a process dies. Begin does nothing unless that
// priority is configured and allowed.
func (w *Watch) Begin() {
	w.Turns.makeCallerRealtime()
}

// Died wakes the loop. It first gives the loop real-time priority for a short time, if that is
// configured and allowed.
func (w *Watch) Died(rdmaio.NodeID) {
	w.Turns.Hurry(w.Clock())
	if w.Wake != nil {
		w.Wake()
	}
}
