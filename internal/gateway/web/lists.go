package web

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"

	"exchange/book"
)

const (
	// maxPage is the highest limit, and that of a request which names none.
	maxPage = 1000
	// maxWhole bounds an answer that goes beyond its limit to be whole (page_ends.go).
	maxWhole = 10_000
	// lookedAtOnce is how many orders or fills a list looks at between two turns of the loop.
	lookedAtOnce = 2048
)

// page is what a request asks of a list.
type page struct {
	limit int
	// whole: the request names no limit, and asks for a bounded set. byTime: it has no cursor, so
	// the next request may go on from a time. ccxt: see ccxt.go.
	whole, byTime, ccxt bool
	// Its items have positions between low and high, both left out. With rising they are the oldest
	// of those, else the newest.
	low, high uint64
	rising    bool
	// start and end are times in whole ms since the Unix epoch, both included.
	start, end int64
	product    *product
	// numbers tells of each instrument number whether it is the product's.
	numbers []bool
	// order is the id of the order whose fills are wanted; 0: those of all orders are.
	order uint64
}

// pageOf takes the parameters that all lists have. bounded says that the route's own parameters
// select a set with an end. cursor gives the lowest and the highest position of a cursor's item.
func (g *Gateway) pageOf(c *call, bounded bool, cursor func(string) (low, high uint64, valid bool)) (p page, bad *refusal) {
	p = page{limit: maxPage, high: math.MaxUint64, end: math.MaxInt64, ccxt: fromCCXT(c.http)}
	c.params.dropUnset("after", "product_id")
	limit := c.params.takeSet("limit")
	if limit != "" {
		if p.limit, _ = strconv.Atoi(limit); p.limit < 1 || p.limit > maxPage {
			return p, invalid("limit must be a number from 1 to %d", maxPage)
		}
	}
	validAfter, validBefore := true, true
	if text := c.params.take("after"); text != "" {
		p.high, _, validAfter = cursor(text)
	}
	if text := c.params.take("before"); text != "" {
		_, p.low, validBefore = cursor(text)
		p.rising = true
	}
	if !validAfter || !validBefore {
		return p, invalid("before and after must be values of the headers CB-BEFORE and CB-AFTER")
	}
	for name, ms := range map[string]*int64{"start_date": &p.start, "end_date": &p.end} {
		text := c.params.takeSet(name)
		if ns, valid := parseTime(text); valid {
			*ms = millisecond(ns)
		} else if text != "" {
			return p, invalid("%s must be a time like 2026-03-09T14:30:00.000Z", name)
		}
	}
	p.byTime = !p.rising && p.high == math.MaxUint64
	if p.whole = limit == "" && p.byTime && (bounded || p.start > 0); p.whole {
		p.limit = maxWhole
	}
	p.rising = p.rising || p.ccxt && p.byTime && p.start > 0
	for name, only := range map[string]string{"sortedBy": "created_at", "sorting": "desc", "market_type": "spot"} {
		if cmp.Or(c.params.take(name), only) != only {
			return p, invalid("%s must be %s", name, only)
		}
	}
	if p.product, bad = g.productFilter(c); bad != nil {
		return p, bad
	}
	if bad = c.params.left(); bad == nil {
		bad = g.catchUp(c.login)
	}
	if p.product != nil {
		for _, other := range g.listed().byNumber {
			p.numbers = append(p.numbers, other.id == p.product.id)
		}
	}
	return p, bad
}

// has tells whether an item of an instrument and a time belongs to the page, and whether any later
// one in the page's direction can.
func (p *page) has(instrument uint16, ns int64) (has, more bool) {
	ms := millisecond(ns)
	return ms >= p.start && ms <= p.end && (p.product == nil || int(instrument) < len(p.numbers) && p.numbers[instrument]),
		p.rising && ms <= p.end || !p.rising && ms >= p.start
}

// collect gives the items of a page in its direction, and those that page.cut needs to see behind
// them. It reads the market in pieces.
func collect[T any](g *Gateway, c *call, p *page, timeOf func(*T) int64,
	items func(m *book.Market, from uint64) iter.Seq2[uint64, *T], wanted func(*T) (has, more bool)) (found []T, bad *refusal) {
	from, more := p.high, true
	if p.rising {
		from = p.low
	}
	ms := func(i int) int64 { return millisecond(timeOf(&found[i])) }
	for more && bad == nil {
		found = slices.Grow(found, min(max(p.limit+1, len(found)), maxPage+1)) // not on the loop
		bad = g.readPiece(c, func(m *book.Market) {
			looked, has := 0, false
			for position, item := range items(m, from) {
				if position <= p.low || position >= p.high {
					break
				}
				if has, more = wanted(item); has {
					found = append(found, *item)
				}
				from, looked, more = position, looked+1, more && !p.enough(len(found), ms)
				if !more || looked == lookedAtOnce || len(found) == cap(found) {
					return
				}
			}
			more = false
		})
	}
	return found, bad
}

// appendPage sets the cursors, and appends the items of collect, the newest first.
func appendPage[T any](dst []byte, c *call, p *page, items []T, cursor func(*T) []byte,
	appendItem func([]byte, *T, string) []byte) []byte {
	if p.rising {
		slices.Reverse(items)
	}
	if len(items) > 0 {
		c.http.Response.Header.SetBytesV("CB-BEFORE", cursor(&items[0]))
		c.http.Response.Header.SetBytesV("CB-AFTER", cursor(&items[len(items)-1]))
	}
	return appendArray(dst, items, func(dst []byte, item *T) []byte { return appendItem(dst, item, c.key.Participant) })
}

// statuses are what the parameter status may be, with the statuses of orders that each one means.
// No order is pending, received or rejected here, and each one that is done is settled.
var statuses = map[string][]string{"open": {"open"}, "active": {"active"}, "done": {"done"}, "settled": {"done"},
	"all": {"open", "active", "done"}, "pending": {}, "received": {}, "rejected": {}}

func statusFilter(p *params) (wanted []string, bad *refusal) {
	p.dropUnset("status")
	words, found := p.cut("status")
	if !found {
		return []string{"open", "active"}, nil
	}
	for ; found; words, found = p.cut("status") {
		for word := range strings.SplitSeq(words, ",") {
			if statuses[word] == nil {
				return nil, invalid("status must be open, active, done or all")
			}
			wanted = append(wanted, statuses[word]...)
		}
	}
	return wanted, nil
}

func (g *Gateway) listOrders(dst []byte, c *call) ([]byte, *refusal) {
	wanted, bad := statusFilter(&c.params)
	if bad != nil {
		return dst, bad
	}
	done := slices.Contains(wanted, "done")
	p, bad := g.pageOf(c, !done, func(text string) (uint64, uint64, bool) {
		id, _ := parseOrderID(text)
		return id, id, id != 0
	})
	if bad != nil {
		return dst, bad
	}
	orders, more, bad := readPage(&p, createdAt, func(p *page) ([]book.WebOrder, *refusal) { return g.orders(c, p, wanted) })
	if bad == nil && done && !g.on.Ledger.HasRecords() {
		var h book.WebHorizon
		if h, bad = g.horizon(c); p.lacks(h.Order, h.Created, more, func() uint64 { return orders[len(orders)-1].ID }) {
			bad = errBeyond("orders", h.Created)
		}
	}
	if bad != nil {
		return dst, bad
	}
	return appendPage(dst, c, &p, orders, func(o *book.WebOrder) []byte { return appendOrderID(nil, o.ID) }, g.appendOrder), nil
}

func createdAt(o *book.WebOrder) int64 { return o.Created }
func filledAt(f *book.WebFill) int64   { return f.Time }

// orders is collect for the orders with some statuses.
func (g *Gateway) orders(c *call, p *page, wanted []string) (orders []book.WebOrder, bad *refusal) {
	withOpen, withEnded := !slices.Equal(wanted, statuses["done"]), slices.Contains(wanted, "done")
	if withOpen && withEnded {
		p, bad = g.upToNewestOrder(c, *p)
	}
	// The open orders come first, so an order that ends meanwhile is found twice, and not missed.
	for _, ended := range [...]bool{false, true} {
		if bad != nil || ended && !withEnded || !ended && !withOpen {
			continue
		}
		var found []book.WebOrder
		found, bad = collect(g, c, p, createdAt, func(m *book.Market, from uint64) iter.Seq2[uint64, *book.WebOrder] {
			return m.WebOrders(c.session, ended, p.rising, from)
		}, func(o *book.WebOrder) (bool, bool) {
			has, more := p.has(o.Instrument, o.Created)
			return has && slices.Contains(wanted, statusOf(o)), more
		})
		if ended && bad == nil {
			found, bad = orderHistory.complete(g, c, p, found)
		}
		orders = append(found, orders...)
	}
	slices.SortStableFunc(orders, func(a, b book.WebOrder) int { return cmp.Compare(b.ID, a.ID) })
	if orders = slices.CompactFunc(orders, func(a, b book.WebOrder) bool { return a.ID == b.ID }); p.rising {
		slices.Reverse(orders)
	}
	return orders, bad
}

// upToNewestOrder returns the page without the orders that are still to come. Otherwise it could
// have a new order that has ended and lack an older one that is open, and a client that goes on
// from the page's newest order would never get that one.
func (g *Gateway) upToNewestOrder(c *call, p page) (*page, *refusal) {
	var newest uint64
	bad := g.read(func(m *book.Market) {
		for _, ended := range [...]bool{false, true} {
			for id := range m.WebOrders(c.session, ended, false, math.MaxUint64) {
				newest = max(newest, id)
				break
			}
		}
	})
	p.high = min(p.high, newest+1)
	return &p, bad
}

func (g *Gateway) listFills(dst []byte, c *call) ([]byte, *refusal) {
	var order uint64
	text := c.params.takeSet("order_id")
	ofOrder := text != ""
	if ofOrder {
		var bad *refusal
		if order, bad = parseOrderID(text); bad != nil {
			return dst, bad
		}
	}
	p, bad := g.pageOf(c, ofOrder, func(text string) (uint64, uint64, bool) {
		match, err := strconv.ParseUint(text, 10, 63)
		return 2 * match, 2*match + 1, err == nil
	})
	if bad != nil {
		return dst, bad
	}
	if ofOrder && order == 0 {
		return append(dst, "[]"...), nil // no order can have that id
	}
	p.order = order
	fills, more, bad := readPage(&p, filledAt, func(p *page) ([]book.WebFill, *refusal) { return g.fills(c, p) })
	if bad != nil {
		return dst, bad
	}
	// In an auction a participant may trade with itself. Its two fills must be on one page.
	if n := len(fills); more && fills[:n+1][n].Match == fills[n-1].Match {
		if fills = fills[:n+1]; n > 1 {
			fills = fills[:n-1]
		}
	}
	if !g.on.Ledger.HasRecords() {
		var h book.WebHorizon
		h, bad = g.horizon(c)
		if p.lacks(h.Fill, h.FillTime, more, func() uint64 { return 2*fills[len(fills)-1].Match + 1 }) &&
			!(ofOrder && g.hasAllFills(c, order, fills)) {
			bad = errBeyond("fills", h.FillTime)
		}
	}
	if bad != nil {
		return dst, bad
	}
	return appendPage(dst, c, &p, fills, func(f *book.WebFill) []byte { return strconv.AppendUint(nil, f.Match, 10) },
		g.appendFill), nil
}

// fills is collect for fills.
func (g *Gateway) fills(c *call, p *page) ([]book.WebFill, *refusal) {
	found, bad := collect(g, c, p, filledAt, func(m *book.Market, from uint64) iter.Seq2[uint64, *book.WebFill] {
		return m.WebFills(c.session, p.rising, from)
	}, func(f *book.WebFill) (bool, bool) {
		has, more := p.has(f.Instrument, f.Time)
		return has && (p.order == 0 || f.OrderID == p.order), more
	})
	if bad != nil || p.order != 0 && g.hasAllFills(c, p.order, found) {
		return found, bad
	}
	return fillHistory.complete(g, c, p, found)
}
