package main

// #include "engine.h"
import "C"

import (
	"runtime"
	"sync/atomic"
	"unsafe"
)

// outbox writes reports where the benchmark reads them. What a message caused can be read when all of
// it is written.
type outbox struct {
	queue   *C.queue
	reports []C.report
	written uint64
	read    uint64 // at least so many were read
}

func newOutbox(q *C.queue) outbox {
	return outbox{queue: q, reports: unsafe.Slice(q.reports, q.size)}
}

// next is where the next report is written. It waits while the queue is full.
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

// publish lets the benchmark read what was written. x86 keeps stores in order, so a plain one is
// enough there; Go's atomic one would wait for the reader's cache.
//
//go:noinline
func (o *outbox) publish() {
	if runtime.GOARCH == "amd64" {
		o.queue.written = C.uint64_t(o.written)
		return
	}
	atomic.StoreUint64((*uint64)(&o.queue.written), o.written)
}

// put reports what became of a request about an order.
func (o *outbox) put(kind C.uint8_t, r *C.request, side uint8, price, qty int64) {
	to := o.next()
	to.kind, to.side = kind, C.uint8_t(side)
	to.sequence, to.order = r.sequence, r.order
	to.price, to.quantity = C.int64_t(price), C.uint32_t(qty)
	to.maker, to.taker = 0, 0
}

// putTrade reports a trade of the request's order with one that rested.
func (o *outbox) putTrade(r *C.request, maker uint64, price, qty int64) {
	to := o.next()
	to.kind, to.side = C.traded, 0
	to.sequence, to.order = r.sequence, r.order
	to.price, to.quantity = C.int64_t(price), C.uint32_t(qty)
	to.maker, to.taker = C.uint64_t(maker), r.order
}
