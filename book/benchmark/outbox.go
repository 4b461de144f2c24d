package main

// #include "engine.h"
import "C"

import (
	"runtime"
	"sync/atomic"
	"unsafe"
)

// outbox writes reports into the queue that the benchmark reads. The reports of one message become
// readable together, unless the queue fills up first.
type outbox struct {
	queue   *C.queue
	reports []C.report
	written uint64
	read    uint64 // a cached copy of queue.read, which may be lower than the current value
}

func newOutbox(q *C.queue) outbox {
	return outbox{queue: q, reports: unsafe.Slice(q.reports, q.size)}
}

// next returns the queue's element for the next report. It waits while the queue is full.
func (o *outbox) next() *C.report {
	if o.written-o.read == uint64(len(o.reports)) {
		o.publish()
		for o.written-o.read == uint64(len(o.reports)) {
			runtime.Gosched()
			o.read = atomic.LoadUint64((*uint64)(&o.queue.read))
		}
	}
	r := &o.reports[o.written&uint64(len(o.reports)-1)]
	o.written++
	return r
}

// publish makes the written reports visible to the benchmark. x86 keeps stores in order, so a plain
// store is enough there. Go's atomic store would be slower, because it waits for the cache line
// that the reader holds.
//
//go:noinline
func (o *outbox) publish() {
	if runtime.GOARCH == "amd64" {
		o.queue.written = C.uint64_t(o.written)
		return
	}
	atomic.StoreUint64((*uint64)(&o.queue.written), o.written)
}

// put writes a report of the given kind about the request's order.
func (o *outbox) put(kind C.uint8_t, r *C.request, side uint8, price, qty int64) {
	to := o.next()
	to.kind, to.side = kind, C.uint8_t(side)
	to.sequence, to.order = r.sequence, r.order
	to.price, to.quantity = C.int64_t(price), C.uint32_t(qty)
	to.maker, to.taker = 0, 0
}

// putTrade writes the report of a trade between the request's order and a resting order. The
// parameter maker is the resting order's number in the benchmark.
func (o *outbox) putTrade(r *C.request, maker uint64, price, qty int64) {
	to := o.next()
	to.kind, to.side = C.traded, 0
	to.sequence, to.order = r.sequence, r.order
	to.price, to.quantity = C.int64_t(price), C.uint32_t(qty)
	to.maker, to.taker = C.uint64_t(maker), r.order
}
