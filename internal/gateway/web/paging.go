package web

import (
	"cmp"
	"math"
	"time"

	"github.com/valyala/fasthttp"
)

// Clients read a long list in different ways, and the same request may come from any of them:
//
//   - Coinbase's libraries follow the header CB-AFTER. Some hide the headers, so their users give
//     the id of a page's last item as the cursor.
//   - Other clients page by time, backward with end_date or forward with start_date.
//   - Any of these clients may stop at a page that is shorter than its limit.
//   - ccxt pages by time. It keeps only limit items of an answer: the oldest ones if it has sent
//     start_date, else the newest. It then continues one millisecond beyond the last item it kept.
//
// These rules keep all those readers from losing items:
//
//  1. A page without a cursor ends between two milliseconds, so it may exceed its limit (cut). Only
//     a page for ccxt ends early instead.
//  2. A range from start_date on is one page, so that the client may continue in either direction
//     (cutPage). If it is too long, the page has the oldest items, and CB-AFTER leads to the rest.
//  3. A request fails if it shows that its sender has skipped items (checkPassed, checkBackward and
//     paging_trail.go).

// The value of CB-AFTER has a prefix in a range from start_date on. It gives the direction of the
// next page, and shows that the client follows the header.
const (
	towardOlder = "older-"
	towardNewer = "newer-"
)

func millisecond(ns int64) int64 { return ns / int64(time.Millisecond) }

// finder is collect for one kind of item.
type finder[T any] func(*page) ([]T, *refusal)

// readPage returns the items of a page. With more, the first item of the next page lies behind
// them in the same array.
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

// beginsRange reports whether a page is the first one of a range from start_date on.
func (p *page) beginsRange() bool { return p.byTime && p.hasStart }

// endsAt reports whether the range's end_date seems to be taken from the item with this time. If
// that item is the oldest of the range, the client asks for the items before its last page.
func (p *page) endsAt(ns int64) bool {
	return p.beginsRange() && p.exactEnd && p.start < p.end && millisecond(ns) == p.end
}

// cutPage finds the items of a page, and applies rules 1 and 2.
func cutPage[T any](p *page, timeOf func(*T) int64, find finder[T]) (_ []T, more bool, _ *refusal) {
	wide := *p
	switch {
	case !p.beginsRange():
	case p.ccxt: // It reads the rest again for each further page.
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

// truncated reports whether the client is known to drop the items beyond the limit.
func (p *page) truncated() bool { return p.ccxt && p.limited }

// enough reports whether cut can decide with n items, whose milliseconds ms gives.
func (p *page) enough(n int, ms func(int) int64) bool {
	if n <= p.limit {
		return false
	}
	endsEarly := p.truncated() && ms(0) != ms(p.limit)
	return !p.byTime || endsEarly || n > maxItems || ms(n-1) != ms(p.limit-1)
}

// cut returns how many of n items are on the page. A page that cannot end early, or that need not,
// goes on to the end of its last millisecond.
func (p *page) cut(n int, ms func(int) int64) int {
	if n <= p.limit || !p.byTime {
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

// passed returns the millisecond next to which a page by time continues.
func (p *page) passed() (ms int64, continues bool) {
	if p.hasStart {
		return p.start - 1, p.byTime
	}
	return p.end + 1, p.byTime && p.end != math.MaxInt64
}

// checkPassed refuses a page for ccxt that continues next to a millisecond with more items than the
// limit. ccxt has kept only a part of that millisecond.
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
		return nil // the list does not reach back to that millisecond, so no page has had it
	case bad == nil && len(items) > p.limit:
		return invalid("more than %d items have the time %s, so paging by time would leave some out: give a higher "+
			"limit or none, or follow the header CB-AFTER. With ccxt, give since, and neither a limit nor paginate",
			p.limit, timeText(ms))
	}
	return bad
}

// checkBackward is for a page that ends a client's paging, because it is empty or only repeats the
// oldest millisecond. It refuses the page if the client has probably taken the oldest items of a
// range for the newest, and has asked for the items before them.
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
