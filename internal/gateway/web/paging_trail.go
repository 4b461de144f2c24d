package web

import (
	"hash/maphash"
	"math"
	"sync"
	"time"
)

// The gateway cannot always recognize ccxt, for example ccxt for Go (see hintsAtCCXT). Such a
// client gets pages that exceed the limit, and discards the extra items. Only its next request
// distinguishes it from a client that keeps whole pages:
//
//  1. If the limit falls among the items of one millisecond, that millisecond is called split. The
//     gateway extends the page beyond the split millisecond.
//  2. The gateway remembers the split millisecond and the page's last millisecond as marks.
//  3. A client that continues from the split millisecond has discarded items, and gets an error. A
//     client that continues from the last millisecond keeps whole pages.
//
// If the split millisecond is the last of the list, both kinds of client continue from it. The
// request is then refused only if its headers could be from ccxt, and the client has not shown that
// it keeps whole pages.

const (
	// marksKept is the minimum number of recent marks that the gateway remembers for a participant.
	marksKept = 512
	// refusalLasts is how long a request that skips items is refused. The time is long enough for
	// ccxt to give up retrying. It is limited so that a misjudged client can eventually continue.
	refusalLasts = time.Minute
)

type markKind uint8

const (
	unmarked markKind = iota
	// splitByLimit marks a millisecond with items on both sides of a page's limit.
	splitByLimit
	// endOfWholePage marks the last millisecond of a page. A client that continues from there has
	// shown that it keeps the items beyond the limit.
	endOfWholePage
	// startOfWholeRange marks the start_date of a time range that was returned whole, in one page.
	startOfWholeRange
)

type mark struct {
	kind markKind
	// refusedUntil is when the mark stops causing refusals, on the clock Exchange.Monotonic. It is
	// 0 until the first refusal.
	refusedUntil int64
}

// markKey identifies a mark by its list, its millisecond and the direction of paging. The field
// isStart is true for the mark of a start_date.
type markKey struct {
	list            uint64
	ms              int64
	rising, isStart bool
}

// marks remembers where one participant's recent pages have ended. To bound the memory, it keeps
// two generations: when the map newer is full, that map replaces the map older.
type marks struct {
	mu           sync.Mutex
	newer, older map[markKey]mark
}

func (m *marks) get(at markKey) mark {
	m.mu.Lock()
	defer m.mu.Unlock()
	if found, has := m.newer[at]; has {
		return found
	}
	return m.older[at]
}

func (m *marks) set(at markKey, to mark) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if to.kind == unmarked {
		delete(m.newer, at)
		delete(m.older, at)
		return
	}
	if m.newer == nil || len(m.newer) == marksKept {
		m.newer, m.older = map[markKey]mark{}, m.newer
	}
	m.newer[at] = to
}

// trail gives a request access to the marks that earlier pages of the same list have left.
type trail struct {
	*marks
	// list is a hash of the API key and the request, without the request's times and cursor.
	list uint64
	now  int64
	// keepsWholePages is true if checkTrail has found that the client keeps items beyond the limit.
	keepsWholePages bool
}

var listSeed = maphash.MakeSeed()

func (g *Gateway) trailOf(c *call) trail {
	list := maphash.Comparable(listSeed, param{c.key.ID, string(c.http.Path())})
	for name, value := range c.http.QueryArgs().All() {
		switch string(name) {
		case "start_date", "end_date", "after":
		default:
			// The hashes are added, so that the order of the parameters does not matter.
			list += maphash.Comparable(listSeed, param{string(name), string(value)})
		}
	}
	own, _ := g.pageMarks.LoadOrStore(c.session, new(marks))
	return trail{marks: own.(*marks), list: list, now: g.on.Monotonic()}
}

func (p *page) keyAt(ms int64) markKey { return markKey{list: p.trail.list, ms: ms, rising: p.rising} }
func (p *page) keyOfStart() markKey    { return markKey{list: p.trail.list, ms: p.start, isStart: true} }

// mayBeTruncated reports whether the request has parameters that ccxt could have sent, although the
// client was not recognized as ccxt. Such a client may discard the items beyond the limit.
func (p *page) mayBeTruncated() bool {
	return p.keepsMilliseconds() && p.limited && !p.ccxt && !p.otherTimeFormat
}

// splits reports whether the limit falls inside a millisecond of a page with n items, and the
// client may discard the rest of that millisecond.
func (p *page) splits(n int, ms func(int) int64) bool {
	return p.mayBeTruncated() && !p.trail.keepsWholePages && n > p.limit && ms(p.limit-1) == ms(p.limit)
}

// hidesTruncation reports whether a page must be extended, so that the next request shows whether
// the client has discarded items. The page must end at least two milliseconds beyond the limit,
// because some clients continue at their last item's time, and others one millisecond further.
func (p *page) hidesTruncation(n int, ms func(int) int64) bool {
	return p.splits(n, ms) && n < maxWhole && max(ms(n-1)-ms(p.limit), ms(p.limit)-ms(n-1)) <= 1
}

// markTrail remembers where the limit falls in a page of n items, and where the page ends, so that
// checkTrail can judge the next request. It replaces the marks of earlier pages at those times.
func (p *page) markTrail(n int, ms func(int) int64, more bool) {
	t := &p.trail
	if p.beginsRange() && more {
		t.set(p.keyOfStart(), mark{})
	} else if p.beginsRange() && p.end != math.MaxInt64 {
		t.set(p.keyOfStart(), mark{kind: startOfWholeRange})
	}
	if !p.mayBeTruncated() {
		return
	}
	atLimit, last := ms(min(n, p.limit)-1), ms(n-1)
	if p.splits(n, ms) && (atLimit != last || p.mayBeCCXT) {
		t.set(p.keyAt(atLimit), mark{kind: splitByLimit})
	} else {
		t.set(p.keyAt(atLimit), mark{})
	}
	if atLimit != last || t.keepsWholePages {
		t.set(p.keyAt(last), mark{kind: endOfWholePage})
	}
}

// hadWholeRange reports whether an earlier request with the same start_date got its whole time
// range in one page.
func (p *page) hadWholeRange() bool { return p.trail.get(p.keyOfStart()).kind == startOfWholeRange }

// checkTrail refuses a request that continues from a millisecond which the previous page's limit
// has split. The client has then probably discarded the rest of that millisecond.
func (p *page) checkTrail() *refusal {
	ms, continues := p.passed()
	if !continues || !p.mayBeTruncated() {
		return nil
	}
	t := &p.trail
	m := t.get(p.keyAt(ms))
	t.keepsWholePages = m.kind == endOfWholePage
	if m.kind != splitByLimit {
		return nil
	}
	if m.refusedUntil == 0 {
		m.refusedUntil = t.now + int64(refusalLasts)
		t.set(p.keyAt(ms), m)
	}
	if t.now >= m.refusedUntil {
		return nil
	}
	return invalid("more than %d items were on the last page, and its limit split those of the time %s, so paging "+
		"by time would leave some out: follow the header CB-AFTER. With ccxt, put the word ccxt into your "+
		"userAgent, and read the list again", p.limit, timeText(ms))
}
