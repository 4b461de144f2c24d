package metrics

import "sync/atomic"

// OrderTimes measures how long the leader takes for orders: from the turn that takes them out of
// the inbox to the end of the turn that matched them and handed out their answers. Replication is a
// part of it, what the durability policy waits for is not.
//
// All of it is for entries of the log, whatever number of orders they have, and with times that the
// loop has anyway: it costs an order next to nothing.
type OrderTimes struct {
	// begun has when each proposed entry's turn began, monotonic ns, in a ring; the loop's own.
	begun [orderTimesKept]int64
	// how many entries were proposed, applied, and counted
	proposed, applied, settled uint64

	counts [len(orderBounds) + 1]atomic.Uint64
	sum    atomic.Int64
}

// orderTimesKept is for how many entries under way times are kept; those of more are not measured.
const orderTimesKept = 1 << 10

// orderBounds are the upper bounds of the classes, ns.
var orderBounds = [...]int64{5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000, 2_500_000, 10_000_000,
	100_000_000, 1_000_000_000}

// Begin starts anew with a leadership.
func (t *OrderTimes) Begin() { t.proposed, t.applied, t.settled = 0, 0, 0 }

// Propose notes an entry in a turn that began at now.
func (t *OrderTimes) Propose(now int64) {
	t.begun[t.proposed%orderTimesKept] = now
	t.proposed++
}

// Apply notes that the next entry was applied. Followers have proposed none.
func (t *OrderTimes) Apply() {
	if t.applied < t.proposed {
		t.applied++
	}
}

// Turn counts what was applied so far. The leader calls it when a turn begins.
func (t *OrderTimes) Turn(now int64) {
	for ; t.settled < t.applied; t.settled++ {
		if t.proposed-t.settled > orderTimesKept {
			continue // another entry has its place
		}
		took := now - t.begun[t.settled%orderTimesKept]
		class := 0
		for class < len(orderBounds) && took > orderBounds[class] {
			class++
		}
		t.counts[class].Add(1)
		t.sum.Add(took)
	}
}

func (t *OrderTimes) metric() metric {
	var counts [len(orderBounds) + 1]uint64
	for class := range counts {
		counts[class] = t.counts[class].Load()
	}
	return histogram("exchange_order_seconds", "Latency from the leader's inbox to the release of the answers, per log entry.", orderBounds[:], counts[:], t.sum.Load())
}
