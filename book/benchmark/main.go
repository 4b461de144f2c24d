// Command benchmark is the order book as a library for matching-engine-benchmark: it has the
// functions that this program's contract asks of an engine. README.md says how to use it.
//
//	main.go     the functions that the benchmark calls
//	prebuild.c  the one that it calls for each message before its clock starts
//	engine.go   messages as commands of the book, its events as reports
//	names.go    client ids of orders
//	outbox.go   reports on their way into the queue
//	queue.c     the queue, from which the benchmark reads
package main

// #include "engine.h"
import "C"

import (
	"math"
	"unsafe"

	"exchange/book"
)

func main() {}

// running is the engine between engine_init and engine_shutdown.
var running *engine

//export engine_init
func engine_init(seed C.uint64_t, transport, queue unsafe.Pointer) {
	C.prebuild_anew()
	running = newEngine((*C.queue)(queue))
}

//export engine_shutdown
func engine_shutdown() {
	C.free(unsafe.Pointer(unsafe.SliceData(running.commands)))
	running = nil
}

// translate_all is called by engine_prebuild.
//
//export translate_all
func translate_all(messages *C.message, n C.uint32_t) {
	all := unsafe.Slice(messages, n)
	for i := range all {
		running.translate(uint8(all[i].kind), &all[i].request)
	}
}

// engine_on_batch takes each message only when the one before is done and its reports can be read.
//
//export engine_on_batch
func engine_on_batch(messages *C.message, n C.uint32_t) {
	all := unsafe.Slice(messages, n)
	for i := range all {
		running.handle(uint8(all[i].kind), &all[i].request)
	}
}

//export engine_on_new_order
func engine_on_new_order(r *C.request) { running.handle(enter, r) }

//export engine_on_cancel
func engine_on_cancel(r *C.request) { running.handle(cancel, r) }

//export engine_on_modify
func engine_on_modify(r *C.request) { running.handle(modify, r) }

// engine_flush has nothing to do: no message is put off.
//
//export engine_flush
func engine_flush() {}

//export engine_query_best_bid
func engine_query_best_bid() C.int64_t {
	if price, ok := running.market.Best(instrument, book.Buy); ok {
		return C.int64_t(price)
	}
	return math.MinInt64
}

//export engine_query_best_ask
func engine_query_best_ask() C.int64_t {
	if price, ok := running.market.Best(instrument, book.Sell); ok {
		return C.int64_t(price)
	}
	return math.MaxInt64
}

//export engine_query_depth_at
func engine_query_depth_at(price C.int64_t, side C.uint8_t) C.uint64_t {
	return C.uint64_t(running.openAt(int64(price), book.Side(side)))
}
