package replica

import "exchange/internal/consensus/thread"

// KeepAwake keeps this host's processors awake while clients wait for each answer before they send
// their next request. Such a client sleeps for a few µs at a time, and so does its idle processor.
// In a virtual machine, a sleeping processor needs about 20 µs to wake up, which is longer than a
// request takes. A processor that is kept awake polls instead, which costs power. So KeepAwake
// becomes active only when requests arrive in quick succession, or when the method Expects is
// called. It stays active until no request has arrived for keepAwakeFor. The loop calls its
// methods. They have no effect until Open has succeeded.
//
// The loop is neither pinned to its client's processor nor kept away from it. If it is pinned, the
// loop and the client follow each other from processor to processor. If it is kept away, a request
// takes 75 to 170 µs when other programs use the rest of the machine.
type KeepAwake struct {
	awake thread.Awake
	keeps bool
	// turns counts the iterations of the loop that have received requests, as long as each came at
	// most SpinFor after the previous one.
	turns int
	last  int64 // when requests last arrived or Expects was called, in monotonic ns
}

const (
	// The processors are kept awake after keepAwakeAfter iterations of the loop have received
	// requests in quick succession. They may sleep again when no request has arrived for
	// keepAwakeFor ns.
	keepAwakeAfter = 8
	keepAwakeFor   = int64(10_000_000)
)

// Open opens /dev/cpu_dma_latency, which needs root or write permission for that file.
func (w *KeepAwake) Open() error { return w.awake.Open() }

// Close lets the processors sleep again. Call it when the loop has ended.
func (w *KeepAwake) Close() { w.awake.Close() }

// Received records that the loop has read requests in its current iteration.
func (w *KeepAwake) Received(now int64) {
	if now-w.last > SpinFor {
		w.turns = 0
	}
	w.turns, w.last = w.turns+1, now
	if w.turns >= keepAwakeAfter {
		w.keep(true)
	}
}

// Expects keeps the processors awake as if requests had just arrived. Call it when many clients are
// about to connect.
func (w *KeepAwake) Expects(now int64) {
	w.last = now
	w.keep(true)
}

// Tend lets the processors sleep again when requests have stopped. Call it at least every 10 ms.
func (w *KeepAwake) Tend(now int64) {
	if now-w.last > keepAwakeFor {
		w.keep(false)
	}
}

func (w *KeepAwake) keep(on bool) {
	w.keeps = on
	w.awake.Keep(on)
}
