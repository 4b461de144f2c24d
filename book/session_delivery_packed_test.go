package book

import (
	"fmt"
	"testing"

	"exchange/book/internal/state"
)

func TestUndeliveredReportsArePacked(t *testing.T) {
	var pool reportPool
	var q reportQueue
	for n := range uint64(70) {
		*pool.push(&q) = keptReport{number: 3 * n, made: madeWhen(n % 2), Event: Event{Kind: Filled, Session: 1,
			OutSeq: 3 * n, Index: 900 * n, Time: int64(1e18 + 7e7*n), OrderID: n * n % 5000, Qty: 100,
			Price: int64(1e6 - n%7*100), ClientID: MakeClientID(fmt.Sprint("order-", n*n))}}
	}
	var plain, packed state.Codec
	pool.code(&plain, &q, false)
	pool.code(&packed, &q, true)
	if len(packed.Bytes) > len(plain.Bytes)/4 {
		t.Errorf("%d bytes were packed into %d", len(plain.Bytes), len(packed.Bytes))
	}
	want, _ := q.hash(0, never)
	for size := len(packed.Bytes); size > 0; size -= 7 {
		var read reportQueue
		c := state.Codec{Reading: true, Bytes: packed.Bytes[:size]}
		pool.code(&c, &read, true)
		got, _ := read.hash(0, never)
		if whole := size == len(packed.Bytes); whole != (c.Err == nil) || whole && got != want {
			t.Fatalf("%d of %d bytes give the hash %x, want %x: %v", size, len(packed.Bytes), got, want, c.Err)
		}
	}
}

// These bytes fix the format: a queue with one fill that the sequence number 5 confirms.
func TestAStoredPackedReportIsRead(t *testing.T) {
	var q reportQueue
	c := state.Codec{Reading: true, Bytes: []byte{1, 0, 0, 0, 0b101, 10, 2 * byte(Filled)}}
	new(reportPool).code(&c, &q, true)
	if want := (keptReport{Event: Event{Kind: Filled}, number: 5}); c.Err != nil || *q.first() != want {
		t.Errorf("%+v: %v", q.first(), c.Err)
	}
}
