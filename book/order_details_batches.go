package book

import (
	"math"
	"slices"
	"sort"

	"exchange/book/internal/state"
)

// A quote with its own expiry time or secondary id takes a new details number, so a day can have
// more details than fit in memory. From cluster version 16 on, they leave memory in these steps:
//
//  1. New details join the open batch. When that is full, closeBatch closes it. No request shares
//     the numbers of a closed batch, and an open order gets a new number before its next event.
//  2. Each replica writes the closed batches to its archive (Batches, AppendBlock).
//  3. A batch leaves memory once enough newer details have followed it. It is then called spilled.
//     A gateway reads the archive if an old report needs such details (Spilled, DetailsInBlock).
//  4. A new day expires the batches that no report needs, and the replicas remove their files.
//
// The market never reads the archive, and does not wait for it. Its results depend only on the
// details in memory, which are the same on all replicas.

const (
	// batchesInMemory is how many batches stay in memory, including the open batch.
	batchesInMemory = 8
	// shortestBatch gives gateways and the archive time to read details, even with low limits.
	shortestBatch = 1 << 14
	// maxBatches bounds the batches that have not expired. They then have about a quarter of all
	// details numbers, so no two of them have the same number.
	maxBatches = 1 << 12
)

// DetailsBatch identifies Len consecutive details numbers from First on. A batch never changes.
type DetailsBatch struct {
	// Serial counts the market's batches from 0. Mark distinguishes the batch from a batch with the
	// same Serial in another history.
	Serial, Mark uint64
	First, Len   uint32
}

func (b DetailsBatch) end() uint32 { return b.First + b.Len }

// batching is the part of a DetailsTable that decides when details leave memory.
type batching struct {
	// The field spills is true if the cluster version has batches.
	spills bool
	// batchDue is true if the current command has filled the open batch to batchLen details.
	batchDue bool
	batchLen uint32
	// wrapped is true once the details numbers have begun again at 1.
	wrapped bool
	// An open order whose details number is below doubtBelow may need a new number. This lets
	// matching check an order with one comparison.
	doubtBelow uint32
}

// openFrom returns the first details number of the open batch.
func (v *detailsView) openFrom() uint32 {
	if len(v.batches) == 0 {
		return v.first
	}
	return v.batches[len(v.batches)-1].end()
}

// oldest returns the first details number that is in memory or in a spilled batch.
func (v *detailsView) oldest() uint32 {
	if len(v.batches) == 0 {
		return v.first
	}
	return v.batches[0].First
}

// expireBatch removes the oldest batch from a view that is not published yet.
func (v *detailsView) expireBatch() {
	v.batches = v.batches[1:]
	v.spilled = max(v.spilled-1, 0)
	v.expired++
}

// followBatches computes the values that are derived from the batches.
func (t *DetailsTable) followBatches() {
	v := t.view.Load()
	t.reusable, t.doubtBelow = t.today, 0
	if len(v.batches) > 0 || v.expired > 0 {
		t.reusable, t.doubtBelow = t.later(t.today, v.openFrom()), v.openFrom()
	}
	if t.wrapped {
		t.doubtBelow = math.MaxUint32
	}
}

// closeBatch closes the open batch of details, and lets the oldest batches leave memory. It is
// called at the end of the command c, when no request is being executed.
func (m *Market) closeBatch(c *Command) {
	t := m.details
	v := *t.view.Load()
	spilled := v.spilled
	for spilled < len(v.batches) && t.age(v.batches[spilled].end()) >= (batchesInMemory-1)*t.batchLen {
		spilled++
	}
	m.renewRequestDetails()

	v = *t.view.Load()
	v.batches = append(slices.Clip(v.batches), DetailsBatch{
		Serial: v.expired + uint64(len(v.batches)),
		Mark:   roll(m.counters.stream, m.counters.time, c, nil),
		First:  v.openFrom(), Len: t.age(v.openFrom()),
	})
	v.spilled = spilled
	if len(v.batches) > maxBatches {
		v.expireBatch()
		t.today = t.later(t.today, v.oldest())
	}
	v.dropBefore(v.batches[v.spilled].First)
	t.view.Store(&v)
	t.index, t.batchDue = detailsIndex{}, false
	t.followBatches()
}

// renewRequestDetails gives new numbers to the old details of requests that have not been executed
// yet, so that those details stay in memory.
func (m *Market) renewRequestDetails() {
	t := m.details
	next := t.next
	renew := func(number *uint32) {
		b := t.view.Load().at(*number)
		if b != nil && *number != noDetails && next-*number > batchesInMemory/2*t.batchLen {
			*number = t.numberOfEncoded(b)
		}
	}
	for i := range m.sessions.All {
		renew(&m.sessions.All[i].Details)
	}
	for s := range m.sweeps.all {
		renew(&s.details)
	}
	for _, firm := range m.waiting.ofFirm {
		for r := firm.first; r != nil; r = r.links[ofFirm].behind {
			renew(&r.details)
		}
	}
}

// numberOfEncoded returns a number of the open batch for encoded details.
func (t *DetailsTable) numberOfEncoded(b []byte) uint32 {
	t.key = append(t.key[:0], b...)
	return t.numberOfKey(t.today)
}

// codeBatches writes or reads the list of batches.
func (t *DetailsTable) codeBatches(c *state.Codec) {
	v := *t.view.Load()
	c.Values(&t.wrapped, &v.expired)
	v.spilled = state.Count[uint32](c, v.spilled)
	for i := range state.Each[uint32](c, len(v.batches), maxBatches, "batches of details") {
		state.Value(c, state.Element(c, &v.batches, i-1))
	}
	if v.spilled > len(v.batches) || t.age(v.openFrom()) > t.age(v.first) {
		c.Fail("the batches of details")
	} else if c.Reading {
		t.view.Store(&v)
	}
}

// Batches returns the closed batches that reports may still need, oldest first. The first spilled
// of them have left memory. The result expired is the count of earlier batches. Any goroutine may
// call Batches, and must not change the slice.
func (t *DetailsTable) Batches() (batches []DetailsBatch, spilled int, expired uint64) {
	v := t.view.Load()
	return v.batches, v.spilled, v.expired
}

// Spilled returns the batch of a details number, if that batch has left memory and has not expired.
// Any goroutine may call it.
func (t *DetailsTable) Spilled(number uint32) (DetailsBatch, bool) {
	v := t.view.Load()
	oldest := v.oldest()
	if number == 0 || number-oldest >= v.first-oldest {
		return DetailsBatch{}, false
	}
	i := sort.Search(v.spilled, func(i int) bool { return v.batches[i].end()-oldest > number-oldest })
	return v.batches[i], true
}

// AppendBlock appends n details of a batch in their stored form, beginning at an offset in the
// batch. It appends fewer at the end of the batch. It returns false if the batch is not in memory.
// Any goroutine may call it.
func (t *DetailsTable) AppendBlock(dst []byte, b DetailsBatch, offset, n uint32) ([]byte, bool) {
	v := t.view.Load()
	if !slices.Contains(v.batches[v.spilled:], b) {
		return dst, false
	}
	c := state.Codec{Bytes: dst}
	for i := offset; i < min(offset+n, b.Len); i++ {
		state.Sized[uint16](&c, v.stored(b.First+i))
	}
	return c.Bytes, true
}

// stored is like at, but returns empty details for the number 0, which has a place in the table
// once the numbers have begun again.
func (v *detailsView) stored(number uint32) []byte {
	if number == 0 {
		return noDetailsKey[:]
	}
	return v.at(number)
}

// DetailsInBlock decodes the bytes that DetailsTable.AppendBlock has appended. It stops at damage.
func DetailsInBlock(block []byte) (all []Details) {
	for c := (state.Codec{Reading: true, Bytes: block}); len(c.Bytes) > 0; {
		b := state.Sized[uint16](&c, nil)
		if c.Err != nil || len(b) < detailsFixed {
			break
		}
		all = append(all, decodeDetails(b))
	}
	return all
}
