package web

import (
	"cmp"
	"math"
	"time"

	"github.com/valyala/fasthttp"
)

// An API key with exact pages gets limit items on each page but the last, whatever its client is.
// For other keys, the gateway has to guess. Released clients need those guesses, but add no more.
//
// Clients page through a long list in different ways, and a request rarely shows which way its
// client uses:
//
//   - Coinbase's libraries follow the header CB-AFTER. Some hide the headers, so their users give
//     the id of a page's last item as the cursor.
//   - Other clients page by time, backward with end_date or forward with start_date.
//   - Any of these clients may stop at a page that is shorter than its limit.
//   - ccxt pages by time. It keeps only limit items of an answer: the oldest ones if it has sent
//     start_date, else the newest. It then continues one millisecond beyond the last item it kept.
//
// Three rules keep these clients from losing items:
//
//  1. A page that is requested without a cursor never ends inside a millisecond, so it may exceed
//     its limit. A page for ccxt ends before that millisecond instead (see cut).
//  2. A request with start_date gets its whole time range in one page, so that the client may
//     continue in either direction. If the range has too many items, the page has the oldest items,
//     and CB-AFTER leads to the rest (see cutPage).
//  3. A request fails if it shows that the client has skipped items (see checkPassed, checkBackward
//     and paging_trail.go).

// If a request has a start_date, the cursor in the response header CB-AFTER begins with one of
// these prefixes. The prefix gives the direction of the next page. When the cursor comes back, the
// prefix also shows that the client uses the header, and not an item's id.
const (
	towardOlder = "older-"
	towardNewer = "newer-"
)

func millisecond(ns int64) int64 { return ns / int64(time.Millisecond) }

// finder returns the items that match a page's filters, in the page's direction. If more items
// exist than the limit allows, it includes enough of them for page.cut to choose the page's end.
type finder[T any] func(*page) ([]T, *refusal)

// readPage returns the items of a page, and reports whether more items follow. If more follow, the
// first of them is in the slice's backing array, just beyond the slice's length.
func readPage[T any](p *page, timeOf func(*T) int64, find finder[T]) (items []T, more bool, bad *refusal) {
	bad = cmp.Or(checkPassed(p, find), p.checkTrail())
	if bad != nil {
		return nil, false, bad
	}
	items, more, bad = cutPage(p, timeOf, find)
	ms := func(i int) int64 { return millisecond(timeOf(&items[i])) }
	for bad == nil && more && p.hidesTruncation(len(items), ms) {
		longer := *p
		longer.limit = len(items) + 1
		items, more, bad = cutPage(&longer, timeOf, find)
	}
	switch {
	case bad != nil:
	case len(items) == 0, !more && p.endsAt(timeOf(&items[0])):
		bad = checkBackward(p, timeOf, find)
	case more && p.beginsRange():
		p.afterPrefix = towardNewer
	case more && p.whole && p.mayBeCCXT:
		bad = errTooMany
	}
	if bad == nil && len(items) > 0 {
		p.markTrail(len(items), ms, more)
	}
	return items, more, bad
}

// beginsRange reports whether the request has a start_date and no cursor, so that it asks for the
// first page of a time range.
func (p *page) beginsRange() bool { return p.byTime && p.hasStart }

// endsAt reports whether the client seems to have copied end_date from the item with the given
// time. Clients do that when they page backward from the oldest item that they have.
func (p *page) endsAt(ns int64) bool {
	return p.beginsRange() && p.exactEnd && p.start < p.end && millisecond(ns) == p.end
}

// cutPage finds the items of a page, and ends the page between two milliseconds. A time range with
// a start_date is returned whole if it is small enough. The result more is true if items were cut
// off.
func cutPage[T any](p *page, timeOf func(*T) int64, find finder[T]) (_ []T, more bool, _ *refusal) {
	wide := *p
	switch {
	case p.exact, !p.beginsRange():
	case p.ccxt:
		// ccxt discards the items beyond its limit and requests them again, so a larger page would
		// be wasted.
		wide.limit = max(p.limit, maxPage)
	default:
		wide.limit = max(p.limit, maxWhole)
	}
	items, bad := find(&wide)
	end := p.cut(len(items), func(i int) int64 { return millisecond(timeOf(&items[i])) })
	if end >= p.limit && len(items) <= wide.limit {
		end = len(items)
	}
	return items[:end], end < len(items), bad
}

// keepsMilliseconds reports whether the page must end between two milliseconds.
func (p *page) keepsMilliseconds() bool { return p.byTime && !p.exact }

// truncated reports whether the client is known to drop the items beyond the limit.
func (p *page) truncated() bool { return p.ccxt && p.limited }

// enough reports whether n items are enough for the method cut to choose the page's end. The
// function ms returns the time of an item in milliseconds.
func (p *page) enough(n int, ms func(int) int64) bool {
	if n <= p.limit {
		return false
	}
	endsEarly := p.truncated() && ms(0) != ms(p.limit)
	return !p.keepsMilliseconds() || endsEarly || n > maxItems || ms(n-1) != ms(p.limit-1)
}

// cut returns how many of the n items found belong on the page. An exact page, or a page with a
// cursor, has at most its limit. Any other page is extended to the end of its last millisecond. A
// page for ccxt ends before that millisecond instead, unless the page would then be empty.
func (p *page) cut(n int, ms func(int) int64) int {
	if n <= p.limit || !p.keepsMilliseconds() {
		return min(n, p.limit)
	}
	for end := p.limit; p.truncated() && end > 0; end-- {
		if ms(end-1) != ms(end) {
			return end
		}
	}
	end := p.limit
	for end < min(n, maxItems) && ms(end) == ms(end-1) {
		end++
	}
	return end
}

// passed returns the millisecond at which the previous page ended if the client pages by time: the
// millisecond before start_date, or else the millisecond after end_date. The second result is false
// if the request has a cursor, or has neither date.
func (p *page) passed() (ms int64, continues bool) {
	if p.hasStart {
		return p.start - 1, p.byTime
	}
	return p.end + 1, p.byTime && p.end != math.MaxInt64
}

// checkPassed refuses a request from ccxt if the previous page ended in a millisecond that has more
// items than the limit. ccxt has kept only some of those items, and would silently skip the rest.
func checkPassed[T any](p *page, find finder[T]) *refusal {
	ms, continues := p.passed()
	if !continues || !p.truncated() {
		return nil
	}
	passed := *p
	passed.start, passed.end, passed.byTime = ms, ms, false
	items, bad := find(&passed)
	switch {
	case bad != nil && bad.status == fasthttp.StatusBadRequest:
		// The list does not go back to that millisecond, so no earlier page can have ended there.
		return nil
	case bad == nil && len(items) > p.limit:
		return invalid("more than %d items have the time %s, so paging by time would leave some out: give a higher "+
			"limit or none, or follow the header CB-AFTER. With ccxt, give since, and neither a limit nor paginate",
			p.limit, timeText(ms))
	}
	return bad
}

// checkBackward detects a client that pages in the wrong direction. The first page of a very long
// time range has the oldest items. A client that mistakes them for the newest items asks for older
// items next, gets nothing new, and would stop. checkBackward returns an error for that request.
func checkBackward[T any](p *page, timeOf func(*T) int64, find finder[T]) *refusal {
	byEnd := p.byTime && p.end != math.MaxInt64
	if !p.hasStart || !byEnd && !p.afterItem || p.hadWholeRange() {
		return nil
	}
	first := *p
	first.high, first.byTime, first.rising = math.MaxUint64, true, true
	if byEnd {
		first.end = math.MaxInt64
	}
	if !p.limited {
		first.limit = maxWhole
	}
	items, more, bad := cutPage(&first, timeOf, find)
	if bad != nil || !more || byEnd && millisecond(timeOf(&items[0])) > p.end+1 {
		return bad
	}
	return errBackward
}

var (
	errBackward = invalid("the first page from this start_date on has the oldest items, so paging backward from it " +
		"would leave some out: follow the header CB-AFTER, or give the newest item's id as before")
	errTooMany = invalid("the list has more than %d items: give start_date, and follow the header CB-AFTER. "+
		"With ccxt, use paginate for orders, and start_date in params for other lists", maxWhole)
)
