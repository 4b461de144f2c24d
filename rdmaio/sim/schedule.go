package sim

import (
	"slices"
	"sort"
)

// event is an action that is due at a virtual time. It is either a function to call, or the next
// step for a pair's requests. Steps have their own fields because they are too frequent to allocate
// a closure for each.
type event struct {
	at   int64
	call func()
	step func(*Network, *QueuePair)
	pair *QueuePair
	gen  uint64 // the pair's generation at scheduling; the step is skipped if that has changed
}

// push inserts an event into the queue, which is sorted so that the next event is the last element.
// Events with equal times run in the order of insertion. A time in the past is replaced by the
// current time.
func (n *Network) push(e event) {
	e.at = max(e.at, n.now)
	place := sort.Search(len(n.queue), func(i int) bool { return n.queue[i].at <= e.at })
	n.queue = slices.Insert(n.queue, place, e)
}

// plan schedules a step for a pair and sets *planned. It does nothing if *planned is already set.
func (n *Network) plan(planned *bool, q *QueuePair, at int64, step func(*Network, *QueuePair)) {
	if !*planned {
		*planned = true
		n.push(event{at: at, step: step, pair: q, gen: q.gen})
	}
}

// runNext runs the next event and moves the clock to it.
func (n *Network) runNext() {
	last := len(n.queue) - 1
	e := n.queue[last]
	n.queue = slices.Delete(n.queue, last, last+1)
	n.now = e.at
	if e.step == nil {
		e.call()
	} else if e.gen == e.pair.gen {
		e.step(n, e.pair)
	}
}
