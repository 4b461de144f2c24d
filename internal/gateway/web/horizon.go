package web

import (
	"time"

	"exchange/book"
)

// The items that a blotter has dropped come from the records (dropped.go). At a replica without
// records, a page that needs such items is an error, which names the oldest time.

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
