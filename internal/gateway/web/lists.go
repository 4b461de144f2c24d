package web

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"exchange/book"
)

const (
	// maxPage is the highest limit, and that of a request which names none.
	maxPage = 1000
	// maxWhole bounds an answer that goes beyond its limit to be whole (paging.go).
	maxWhole = 10_000
	// maxItems bounds an answer together with the rest of its last millisecond.
	maxItems = 2 * maxWhole
	// lookedAtOnce is how many orders or fills a list looks at between two turns of the loop.
	lookedAtOnce = 2048
)

// page is what a request asks of a list.
type page struct {
	limit int
	// limited is set if the request names a limit. whole is set if it names neither a limit nor a
	// cursor, and asks for a bounded set.
	limited, whole bool
	// byTime is set if the request has no cursor, so that the next one may go on from a time.
	byTime bool
	// afterItem is set if the only cursor is after, and lacks a prefix. afterPrefix is the prefix
	// for the answer's CB-AFTER (paging.go).
	afterItem   bool
	afterPrefix string
	// Its items have positions between low and high, both left out. With rising they are the oldest
	// of those, else the newest.
	low, high uint64
	rising    bool
	// start and end are times in whole ms since the Unix epoch, both included.
	start, end int64
	hasStart   bool
	// exactEnd is set if end_date is finer than a millisecond, as the time of an item is.
	exactEnd bool
	product  *product
	// numbers tells of each instrument number whether it is the product's.
	numbers []bool
	// order is the id of the order whose fills are wanted; 0: those of all orders are.
	order uint64
	// ccxt and mayBeCCXT are the results of hintsAtCCXT. otherTimeFormat is set if the request has
	// a time that ccxt would write differently.
	ccxt, mayBeCCXT, otherTimeFormat bool
	trail                            trail
}

// cursorParser gives the lowest and the highest position of a cursor's item.
type cursorParser func(string) (low, high uint64, valid bool)

// takeCursors takes the parameters after and before.
func (p *page) takeCursors(from *params, parse cursorParser) *refusal {
	after, before := from.take("after"), from.take("before")
	p.byTime = after == "" && before == ""
	p.afterItem = after != "" && before == ""
	if id, found := strings.CutPrefix(after, towardNewer); found && before == "" && id != "" {
		after, before = "", id
		p.afterItem, p.afterPrefix = false, towardNewer
	} else if id, found := strings.CutPrefix(after, towardOlder); found {
		after = id // Without an id, the page begins at the newest item.
		p.afterItem = false
	}
	validAfter, validBefore := true, true
	if after != "" {
		p.high, _, validAfter = parse(after)
	}
	if before != "" {
		_, p.low, validBefore = parse(before)
		p.rising = true
	}
	if !validAfter || !validBefore {
		return invalid("before and after must be values of the headers CB-BEFORE and CB-AFTER")
	}
	return nil
}

// takeTime takes a time as whole ms, and leaves ms as it is if the request has no such time. It
// also returns the exact time.
func (p *page) takeTime(from *params, name string, ms *int64) (ns int64, found bool, _ *refusal) {
	text := from.takeSet(name)
	ns, valid := parseTime(text)
	if valid {
		*ms = millisecond(ns)
		p.otherTimeFormat = p.otherTimeFormat || text != timeText(*ms)
	} else if text != "" {
		return 0, false, invalid("%s must be a time like 2026-03-09T14:30:00.000Z", name)
	}
	return ns, valid, nil
}

// listFormats are the parameters of lists that can have only one value. Coinbase's Go SDK writes
// sorted_by.
var listFormats = [...]param{{"sortedBy", "created_at"}, {"sorted_by", "created_at"}, {"sorting", "desc"},
	{"market_type", "spot"}}

// pageOf takes the parameters that all lists have. bounded says that the route's own parameters
// select a set with an end.
func (g *Gateway) pageOf(c *call, bounded bool, cursor cursorParser) (p page, bad *refusal) {
	p = page{limit: maxPage, high: math.MaxUint64, end: math.MaxInt64, trail: g.trailOf(c)}
	p.ccxt, p.mayBeCCXT = hintsAtCCXT(&c.http.Request.Header)
	c.params.dropUnset("after", "product_id")
	if limit := c.params.takeSet("limit"); limit != "" {
		p.limit, _ = strconv.Atoi(limit)
		p.limited = true
	}
	if p.limit < 1 || p.limit > maxPage {
		return p, invalid("limit must be a number from 1 to %d", maxPage)
	}
	badCursor := p.takeCursors(&c.params, cursor)
	_, hasStart, badStart := p.takeTime(&c.params, "start_date", &p.start)
	end, hasEnd, badEnd := p.takeTime(&c.params, "end_date", &p.end)
	p.exactEnd = hasEnd && end%int64(time.Millisecond) != 0
	bad = cmp.Or(badCursor, badStart, badEnd)
	if bad != nil {
		return p, bad
	}
	if hasStart {
		p.hasStart, p.rising = true, p.rising || p.byTime
		p.afterPrefix = cmp.Or(p.afterPrefix, towardOlder)
	}
	if !p.limited && p.byTime && (bounded || hasStart) {
		p.whole, p.limit = true, maxWhole
	}
	for _, only := range listFormats {
		if cmp.Or(c.params.take(only.name), only.value) != only.value {
			return p, invalid("%s must be %s", only.name, only.value)
		}
	}
	p.product, bad = g.productFilter(c)
	if bad != nil {
		return p, bad
	}
	bad = c.params.left()
	if bad == nil {
		bad = g.catchUp(c.login)
	}
	if p.product != nil {
		for _, other := range g.listed().byNumber {
			p.numbers = append(p.numbers, other.id == p.product.id)
		}
	}
	return p, bad
}

// has tells whether an item of an instrument and a time belongs to the page. An item beyond the
// page's times does not end the search, because an operator may have set the market's time back.
func (p *page) has(instrument uint16, ns int64) bool {
	ms := millisecond(ns)
	return ms >= p.start && ms <= p.end && (p.product == nil || int(instrument) < len(p.numbers) && p.numbers[instrument])
}

// collect gives the items of a page in its direction, and those that page.cut needs to see behind
// them. It reads the market in pieces.
func collect[T any](g *Gateway, c *call, p *page, timeOf func(*T) int64,
	items func(m *book.Market, from uint64) iter.Seq2[uint64, *T], wanted func(*T) bool) (found []T, bad *refusal) {
	from, more := p.high, true
	if p.rising {
		from = p.low
	}
	ms := func(i int) int64 { return millisecond(timeOf(&found[i])) }
	for more && bad == nil {
		found = slices.Grow(found, min(max(p.limit+1, len(found)), maxPage+1)) // not on the loop
		bad = g.readPiece(c, func(m *book.Market) {
			looked := 0
			for position, item := range items(m, from) {
				if position <= p.low || position >= p.high {
					break
				}
				if wanted(item) {
					found = append(found, *item)
				}
				from, looked, more = position, looked+1, !p.enough(len(found), ms)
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
		last := &items[len(items)-1]
		if p.afterPrefix == towardNewer {
			last = &items[0]
		}
		c.http.Response.Header.Set("CB-AFTER", p.afterPrefix+string(cursor(last)))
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
		h, bad = g.horizon(c)
		if p.lacks(h.Order, h.Created, more, func() uint64 { return orders[len(orders)-1].ID }) {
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
			return m.WebOrdersOf(c.session, &c.account, ended, p.rising, from)
		}, func(o *book.WebOrder) bool {
			return c.selects(&o.Account) && p.has(o.Instrument, o.Created) && slices.Contains(wanted, statusOf(o))
		})
		if ended && bad == nil {
			found, bad = orderHistory.complete(g, c, p, found)
		}
		orders = append(found, orders...)
	}
	slices.SortStableFunc(orders, func(a, b book.WebOrder) int { return cmp.Compare(b.ID, a.ID) })
	orders = slices.CompactFunc(orders, func(a, b book.WebOrder) bool { return a.ID == b.ID })
	if p.rising {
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
		order, bad = parseOrderID(text)
		if bad != nil {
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
		fills = fills[:n+1]
		if n > 1 && p.truncated() {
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
	}, func(f *book.WebFill) bool {
		return c.selects(&f.Account) && p.has(f.Instrument, f.Time) && (p.order == 0 || f.OrderID == p.order)
	})
	if bad != nil || p.order != 0 && g.hasAllFills(c, p.order, found) {
		return found, bad
	}
	return fillHistory.complete(g, c, p, found)
}
