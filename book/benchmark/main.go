// Command benchmark builds the order book as a shared library for matching-engine-benchmark. It
// exports the functions that the benchmark requires of an engine. README.md says how to use it.
//
//	main.go     the functions that the benchmark calls
//	prebuild.c  engine_prebuild, which the benchmark calls for each message before its clock starts
//	engine.go   converts messages into commands, and events into reports
//	names.go    maps the benchmark's order numbers to client order ids
//	outbox.go   writes reports into the queue
//	queue.c     the queue from which the benchmark reads the reports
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

// translate_all converts n messages into commands in advance. engine_prebuild in prebuild.c calls
// it.
//
//export translate_all
func translate_all(messages *C.message, n C.uint32_t) {
	all := unsafe.Slice(messages, n)
	for i := range all {
		running.translate(uint8(all[i].kind), &all[i].request)
	}
}

// engine_on_batch handles n messages, one at a time. The reports of each message are readable
// before the next message starts.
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

// engine_flush does nothing, because each message is complete when its call returns.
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
