package web

import (
	"time"

	"exchange/book"
)

// The market keeps only a session's newest fills and ended orders in memory. Older items are read
// from disk (dropped.go). A replica without a journal cannot do that, so it refuses a request for
// such items, and tells the client from which time on the list is complete.

// horizon returns the ids and times up to which the session's orders and fills have been dropped
// from memory. It must be called after the page was read, because items may be dropped during that
// read.
func (g *Gateway) horizon(c *call) (h book.WebHorizon, bad *refusal) {
	bad = g.read(func(m *book.Market) { h = book.HorizonOf(m, c.session) })
	return h, bad
}

// lacks reports whether a page may need items that were dropped from memory. The arguments position
// and ns describe the newest dropped item. If more is true, the page is full, and the function last
// returns the position of its last item.
func (p *page) lacks(position uint64, ns int64, more bool, last func() uint64) bool {
	low := p.low
	if more && !p.rising {
		low = last()
	}
	return position > low && millisecond(ns) >= p.start
}

// hasAllFills reports whether all fills of an order are certain to be still in memory. The argument
// found holds the order's fills that the caller has read from memory.
func (g *Gateway) hasAllFills(c *call, id uint64, found []book.WebFill) (all bool) {
	var size int64
	for i := range found {
		size += found[i].Qty
	}
	// If the read fails, the result stays false, which is the safe answer.
	_ = g.read(func(m *book.Market) {
		o, h := m.WebOrder(c.session, id, new(book.ClientID)), book.HorizonOf(m, c.session)
		all = o == nil && id > h.Order || o != nil && (o.Created > h.FillTime || o.Cum == size)
	})
	return all
}

func errBeyond(items string, dropped int64) *refusal {
	return invalid("this list has all %s only from %s on: give that time or a later one as start_date. "+
		"Ask the exchange for older %[1]s", items, oldestTime(dropped))
}

// oldestTime formats the first whole millisecond after the given time. Error messages use it to say
// from when on a list is complete.
func oldestTime(ns int64) string { return timeText(millisecond(ns) + 1) }

func timeText(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z") }
