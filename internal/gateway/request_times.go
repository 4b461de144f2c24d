package gateway

import (
	"iter"
	"sort"

	"exchange/book"
)

// reportsRecounted is the maximum number of reports that RequestTimes examines at a logon. A
// replica with an archive may have no more in memory.
const reportsRecounted = 1 << 14

// RequestTimes yields the times of the session's recent requests, which it takes from their answers
// in the report store. Every replica has that store, so a client cannot escape its rate limit by
// moving to another replica.
func (c *client) RequestTimes(session uint16, since int64) iter.Seq[int64] {
	return func(yield func(int64) bool) {
		store := c.g.e.on.Reports
		var report [1]book.Event
		e := &report[0]
		read := func(number uint64) bool {
			n, first := store.Read(session, number, report[:])
			return n == 1 && first == number
		}
		first, next := store.Kept(session)
		first = next - min(next-first, reportsRecounted)
		older := sort.Search(int(next-first), func(i int) bool { return read(first+uint64(i)) && e.Time >= since })
		request := uint64(0)
		for number := first + uint64(older); number < next; number++ {
			if !read(number) || !answersRequest(e) || e.InSeq == request {
				continue
			}
			request = e.InSeq
			if !yield(e.Time) {
				return
			}
		}
	}
}

// answersRequest reports whether e answers an order-related request of the session that receives e.
func answersRequest(e *book.Event) bool {
	return e.InSeq != 0 && e.Flags&book.DropCopy == 0 && e.Kind != book.CarriedOver && e.Kind != book.SessionMessageSent
}
