package web

import (
	"time"

	"exchange/book"
)

// No list is partial without saying so:
//
//  1. A page without a cursor does not end inside a millisecond. Its reader may ask for the next
//     one by time, and times are compared in whole milliseconds.
//  2. What the blotter has dropped comes from the records (dropped.go). At a replica without any, a
//     page that needs it is an error, which names the oldest time.

func millisecond(ns int64) int64 { return ns / int64(time.Millisecond) }

// enough reports whether cut can decide with n items, whose milliseconds ms gives.
func (p *page) enough(n int, ms func(int) int64) bool {
	return n > p.limit && (!p.byTime || p.ccxt || n > maxWhole || ms(n-1) != ms(p.limit-1))
}

// cut returns how many of n items are on the page. It takes step 1.
func (p *page) cut(n int, ms func(int) int64) int {
	end := min(n, p.limit)
	if n <= p.limit || !p.byTime {
		return end
	}
	if !p.ccxt {
		for end < min(n, maxWhole) && ms(end) == ms(end-1) {
			end++
		}
		return end
	}
	for ; end > 0; end-- { // ccxt would drop what is beyond the limit
		if ms(end-1) != ms(p.limit) {
			return end
		}
	}
	return p.limit
}

// readPage returns the items of a page. With more, the first item of the next page lies behind
// them in the same array. find is collect for a page.
func readPage[T any](p *page, timeOf func(*T) int64, find func(*page) ([]T, *refusal)) (_ []T, more bool, _ *refusal) {
	if passed := p.passedMillisecond(); passed != nil {
		if items, bad := find(passed); bad != nil {
			return nil, false, bad
		} else if len(items) > p.limit {
			return nil, false, errCrowded(p.limit, passed.start)
		}
	}
	items, bad := find(p)
	end := p.cut(len(items), func(i int) int64 { return millisecond(timeOf(&items[i])) })
	if more = end < len(items); more && p.whole && p.ccxt && !p.rising {
		bad = errTooMany
	}
	return items[:end], more, bad
}

// horizon returns what the caller's blotter has dropped. Read after a page, it covers all that was
// dropped while the page was read.
func (g *Gateway) horizon(c *call) (h book.WebHorizon, bad *refusal) {
	bad = g.read(func(m *book.Market) { h = book.HorizonOf(m, c.session) })
	return h, bad
}

// lacks reports whether a page may lack dropped items, which reach up to a position and a time.
// With more, the page has ended before its range did, at the position last.
func (p *page) lacks(position uint64, ns int64, more bool, last func() uint64) bool {
	low := p.low
	if more && !p.rising {
		low = last()
	}
	return position > low && millisecond(ns) >= p.start
}

// hasAllFills reports whether no fill of an order was dropped, given some that were found.
func (g *Gateway) hasAllFills(c *call, id uint64, found []book.WebFill) (all bool) {
	var size int64
	for i := range found {
		size += found[i].Qty
	}
	_ = g.read(func(m *book.Market) { // if that fails, it is not known
		o, h := m.WebOrder(c.session, id, new(book.ClientID)), book.HorizonOf(m, c.session)
		all = o == nil && id > h.Order || o != nil && (o.Created > h.FillTime || o.Cum == size)
	})
	return all
}

func errBeyond(items string, dropped int64) *refusal {
	return invalid("this list has all %s only from %s on: give that time or a later one as start_date. "+
		"Ask the exchange for older %[1]s", items, oldestTime(dropped))
}

// oldestTime writes the first whole millisecond after a time.
func oldestTime(ns int64) string { return timeText(millisecond(ns) + 1) }

func timeText(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z") }
