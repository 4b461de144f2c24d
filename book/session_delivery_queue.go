package book

import (
	"unsafe"

	"exchange/book/internal/state"
	"exchange/internal/prefetch"
)

// This file has the queues for undelivered reports (session_delivery.go). A queue is a linked list
// of chunks, and all queues share one pool of empty chunks.

const (
	reportsInChunk = 64
	// maxSpareChunks limits the empty chunks that the pool keeps. The pool reuses them, so that a
	// new report seldom causes an allocation.
	maxSpareChunks = 1024
	// cachedReports is about how many reports stay in the processor's cache. With more of them, the
	// market prefetches their memory.
	cachedReports = 1024
	// reportsAhead is how many reports in advance the market prefetches. One command often makes
	// several reports for a session, and a read from memory takes longer than dropping a report.
	reportsAhead = 6
)

// keptReport is a report that the market keeps until it knows that the client has received it. A
// gateway confirms that with a receipt, which names a range of outbound sequence numbers. The field
// number is the sequence number that this range must reach to confirm the report.
type keptReport struct {
	Event
	number uint64
	made   madeWhen
}

type reportChunk struct {
	next    *reportChunk
	reports [reportsInChunk]keptReport
}

// reportQueue is a first-in, first-out queue of reports. Its oldest report is head.reports[start].
// An empty queue always equals the zero value.
type reportQueue struct {
	head, tail *reportChunk
	start, len int
}

// reportPool provides the chunks for all queues. The field spare is a list of empty chunks, and
// spares is the length of that list. The field len counts the reports in all queues together.
type reportPool struct {
	spare       *reportChunk
	spares, len int
}

func (q *reportQueue) first() *keptReport { return &q.head.reports[q.start] }

// push adds a report at the end of q, and returns it. The report may contain old data, so the
// caller must set all its fields.
func (p *reportPool) push(q *reportQueue) *keptReport {
	at := uint(q.start+q.len) % reportsInChunk
	if at == 0 {
		c := p.spare
		if c == nil {
			c = new(reportChunk)
		} else {
			p.spare, p.spares, c.next = c.next, p.spares-1, nil
			for i := range uintptr(reportsAhead) { // foreseeWrite cannot reach a chunk's first reports
				prefetch.Long(p.spare, i*unsafe.Sizeof(keptReport{}))
			}
		}
		if q.len == 0 {
			q.head = c
		} else {
			q.tail.next = c
		}
		q.tail = c
	}
	q.len++
	p.len++
	return &q.tail.reports[at]
}

// foreseeWrite prefetches the report that is reportsAhead places after r.
func (p *reportPool) foreseeWrite(r *keptReport) {
	if p.len >= cachedReports {
		prefetch.Long(r, reportsAhead*unsafe.Sizeof(*r))
	}
}

// foreseeDrop is foreseeWrite for a report that will only be dropped. That needs its first field,
// and the last fields of the report before it.
func (p *reportPool) foreseeDrop(r *keptReport) {
	if p.len >= cachedReports {
		prefetch.Short(r, reportsAhead*unsafe.Sizeof(*r)-16)
	}
}

// pop removes the oldest report of q, which must not be empty.
func (p *reportPool) pop(q *reportQueue) {
	p.len--
	q.start, q.len = q.start+1, q.len-1
	if q.start < reportsInChunk && q.len > 0 {
		return
	}
	c := q.head
	q.head, q.start = c.next, 0
	if q.len == 0 {
		q.tail = nil
	}
	if p.spares < maxSpareChunks {
		c.next, p.spare, p.spares = p.spare, c, p.spares+1
	}
}

// all yields each report with its position in the queue, oldest first.
func (q *reportQueue) all(yield func(int, *keptReport) bool) {
	c := q.head
	for i := range q.len {
		at := (q.start + i) % reportsInChunk
		if at == 0 && i > 0 {
			c = c.next
		}
		if !yield(i, &c.reports[at]) {
			return
		}
	}
}

// storedReportBytes is the maximum size of a report in a snapshot. It does not count the fields
// that were added to Event later (command_added_fields.go).
const storedReportBytes = MaxEventLen + 8 + 1

// packedReportBytes is about the size of a packed report with two UUIDs as its client order ids.
const packedReportBytes = 128

// snapshotBytes estimates the size of all queues in a snapshot.
func (p *reportPool) snapshotBytes(rules clusterVersion) int {
	if rules.packsUndelivered() {
		return p.len * packedReportBytes
	}
	return p.len * storedReportBytes
}

// code writes a queue to a snapshot, or reads it from one. The format is the queue's length, and
// then the three fields of each keptReport, or its packed form (session_delivery_packed.go).
func (p *reportPool) code(c *state.Codec, q *reportQueue, packed bool) {
	write, read := writeReport, readReport
	if packed {
		var previous reportImage
		write, read = previous.pack, previous.unpack
	}
	if c.Reading {
		for range state.Each[uint32](c, 0, maxUndelivered, "undelivered reports") {
			r := p.push(q)
			err := read(c, r)
			if err != nil || r.made > presumedRead {
				c.Fail("an undelivered report: %v", err)
			}
		}
		return
	}
	state.Count[uint32](c, q.len)
	for i, r := range q.all {
		if i%state.ReadAtOnce == 0 && c.Stop != nil && c.Stop() {
			return
		}
		write(c, r)
	}
}

func writeReport(c *state.Codec, r *keptReport) {
	c.Bytes = r.AppendTo(state.Grow(c.Bytes, MaxEventLen))
	state.Value(c, &r.number)
	state.Value(c, &r.made)
}

func readReport(c *state.Codec, r *keptReport) error {
	n, err := DecodeEvent(c.Bytes, &r.Event)
	c.Bytes = c.Bytes[n:]
	c.Values(&r.number, &r.made)
	return err
}

func (q *reportQueue) hash(h uint64, stop func() bool) (_ uint64, ok bool) {
	for i, r := range q.all {
		if i%state.ReadAtOnce == 0 && stop() {
			return 0, false
		}
		h = hashAdded(state.HashWords(h, r.words()[:fixedEventWords]...), 0, r.added())
		h = state.HashWords(h, r.number, uint64(r.made))
	}
	return state.HashWords(h, uint64(q.len)), true
}
