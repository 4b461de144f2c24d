package replica

import "exchange/consensus/replica/thread"

// KeepAwake keeps the processors of this host awake while clients wait for each answer before they
// send their next request. Such a client sleeps for some µs at a time, and so does an idle
// processor. In a virtual machine that takes some 20 µs to wake up by an interrupt, which is longer
// than a request takes. A processor that is kept awake polls instead, which costs power. So this is
// requested only while requests arrive one after another, and for keepAwakeFor after the last one.
// The loop calls it; without Open it does nothing.
//
// The loop is neither bound to its client's processor nor kept off it. Bound, the two chase each
// other between processors; kept off, a request takes 75 to 170 µs where others use the rest of the
// machine.
type KeepAwake struct {
	awake thread.Awake
	keeps bool
	// turns in a row in which requests arrived, none later than SpinFor behind the one before
	turns int
	last  int64 // the last of them, monotonic ns
}

const (
	// keepAwakeAfter so many such turns the processors are kept awake, until none arrived for
	// keepAwakeFor, ns.
	keepAwakeAfter = 8
	keepAwakeFor   = int64(10_000_000)
)

// Open needs root, or write permission for /dev/cpu_dma_latency.
func (w *KeepAwake) Open() error { return w.awake.Open() }

// Close is called when the loop has ended.
func (w *KeepAwake) Close() { w.awake.Close() }

// Received notes a turn in which the loop read requests.
func (w *KeepAwake) Received(now int64) {
	if now-w.last > SpinFor {
		w.turns = 0
	}
	w.turns, w.last = w.turns+1, now
	if w.turns >= keepAwakeAfter {
		w.keep(true)
	}
}

// Expects keeps them awake from now on, as after requests: all clients are about to connect.
func (w *KeepAwake) Expects(now int64) {
	w.last = now
	w.keep(true)
}

// Tend lets the processors sleep again when no more requests come. It is called every 10 ms at
// least.
func (w *KeepAwake) Tend(now int64) {
	if now-w.last > keepAwakeFor {
		w.keep(false)
	}
}

func (w *KeepAwake) keep(on bool) {
	w.keeps = on
	w.awake.Keep(on)
}
