package main

import (
	"encoding/binary"

	"exchange/book"
)

// entered is an order as the benchmark knows it.
type entered struct {
	order uint64
	// filled is what was filled of it when it came to rest, or later.
	filled int64
}

// names are the client ids of orders. The benchmark uses an order's number again once it is free, an
// id is good for a day: so orders are numbered as they are entered, and their ids are those numbers.
type names struct {
	entered []entered
	last    []uint32          // by the order's number: which one had it last
	high    map[uint64]uint32 // the same of numbers that are too high for a table
}

const (
	// tableLen is how many numbers the table has. The benchmark's are dense, and below it.
	tableLen = 1 << 24
	// mostOrders have ids of eight digits.
	mostOrders = 100_000_000
)

func newNames() names {
	n := names{entered: make([]entered, 1, 16<<20), last: make([]uint32, tableLen), high: map[uint64]uint32{}}
	clear(n.entered[:4<<20]) // no order waits for memory
	clear(n.last[:4<<20])
	return n
}

// put writes the id of an order that is entered.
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

// find writes the id of the order that had a number last; if none had, it is 0's, which is no
// order's.
func (n *names) find(id *book.ClientID, order uint64) {
	var number uint32
	if order < tableLen {
		number = n.last[order]
	} else {
		number = n.high[order]
	}
	binary.LittleEndian.PutUint64(id[:], digits(uint64(number)))
}

// of is the order that has an id.
func (n *names) of(id *book.ClientID) *entered {
	return &n.entered[value(binary.LittleEndian.Uint64(id[:]))]
}

// putRequest writes the second half of a request's id.
func putRequest(id *book.ClientID, sequence uint64) {
	binary.LittleEndian.PutUint64(id[8:], digits(sequence%mostOrders))
}

// digits are those of a number below 100,000,000, the first one in the lowest byte. Each step
// divides all parts of the number at once.
func digits(v uint64) uint64 {
	v = v/10_000 | v%10_000<<32
	high := v * 10486 >> 20 & 0x7f_0000007f // hundreds
	v = high | (v-100*high)<<16
	high = v * 103 >> 10 & 0xf_000f_000f_000f // tens
	return high | (v-10*high)<<8 | 0x3030303030303030
}

// value is the number that digits wrote.
func value(d uint64) uint64 {
	d -= 0x3030303030303030
	d = (d*10 + d>>8) & 0xff_00ff_00ff_00ff
	d = (d*100 + d>>16) & 0xffff_0000ffff
	return (d*10_000 + d>>32) & 0xffffffff
}
