package main

import (
	"encoding/binary"

	"exchange/book"
)

// entered holds an order's number in the benchmark, and its filled quantity.
type entered struct {
	order uint64
	// filled is the order's filled quantity. It is updated when the order comes to rest, and at
	// each later fill.
	filled int64
}

// names maps between the benchmark's order numbers and client order ids. The benchmark reuses an
// order number after its order has ended, but the book accepts a client order id only once a day.
// So each new order is appended to the slice names.entered. Its index in that slice, written as
// eight digits, is its client order id.
type names struct {
	entered []entered
	last    []uint32          // maps an order number to the index of its newest order in names.entered
	high    map[uint64]uint32 // like names.last, for order numbers of at least tableLen
}

const (
	// tableLen is the length of the slice names.last. The benchmark's order numbers are dense, and
	// normally lower than tableLen. Higher numbers go into the map names.high.
	tableLen = 1 << 24
	// mostOrders is how many different values fit in eight digits.
	mostOrders = 100_000_000
)

func newNames() names {
	n := names{entered: make([]entered, 1, 16<<20), last: make([]uint32, tableLen), high: map[uint64]uint32{}}
	clear(n.entered[:4<<20]) // avoids page faults during the measurement
	clear(n.last[:4<<20])
	return n
}

// put registers a new order with the benchmark's order number, and writes its client order id to
// id.
func (n *names) put(id *book.ClientID, order uint64) {
	number := uint32(len(n.entered))
	n.entered = append(n.entered, entered{order: order})
	if order < tableLen {
		n.last[order] = number
	} else {
		n.high[order] = number
	}
	binary.LittleEndian.PutUint64(id[:], digits(uint64(number)))
}

// find writes to id the client order id of the newest order with the benchmark's order number. If
// there is no such order, it writes "00000000", which no order has.
func (n *names) find(id *book.ClientID, order uint64) {
	var number uint32
	if order < tableLen {
		number = n.last[order]
	} else {
		number = n.high[order]
	}
	binary.LittleEndian.PutUint64(id[:], digits(uint64(number)))
}

// of returns the element of n.entered for the order with the given client order id.
func (n *names) of(id *book.ClientID) *entered {
	return &n.entered[value(binary.LittleEndian.Uint64(id[:]))]
}

// putRequest makes a request's client order id unique. It writes the sequence number as eight
// digits after the 8-byte prefix that id already has.
func putRequest(id *book.ClientID, sequence uint64) {
	binary.LittleEndian.PutUint64(id[8:], digits(sequence%mostOrders))
}

// digits returns v, which must be below 100,000,000, as eight ASCII digits with the first digit in
// the lowest byte. It splits v into two, then four, then eight parts, and each step divides all
// parts with one multiplication.
func digits(v uint64) uint64 {
	v = v/10_000 | v%10_000<<32
	high := v * 10486 >> 20 & 0x7f_0000007f // hundreds
	v = high | (v-100*high)<<16
	high = v * 103 >> 10 & 0xf_000f_000f_000f // tens
	return high | (v-10*high)<<8 | 0x3030303030303030
}

// value is the inverse of the function digits: it converts eight ASCII digits to a number.
func value(d uint64) uint64 {
	d -= 0x3030303030303030
	d = (d*10 + d>>8) & 0xff_00ff_00ff_00ff
	d = (d*100 + d>>16) & 0xffff_0000ffff
	return (d*10_000 + d>>32) & 0xffffffff
}
