package web

import (
	"hash/maphash"
	"math"
	"sync"
	"time"
)

// A bot may give ccxt its own User-Agent. Its requests then equal those of a client that pages by
// time and keeps whole pages, and both get pages that exceed the limit. Only the next request tells
// the two apart:
//
//  1. If the limit splits a millisecond, the page goes on beyond that millisecond.
//  2. The gateway marks the split millisecond, and the page's last one.
//  3. A client that continues next to the split millisecond has dropped items, and gets an error.
//     A client that continues next to the last millisecond keeps whole pages.
//
// If the split millisecond ends the list, both clients continue at the same time. The request is
// then refused if it may be from ccxt, and the client has not shown that it keeps whole pages.

const (
	// marksKept is how many of a participant's newest marks are remembered at least.
	marksKept = 512
	// refusalLasts outlasts ccxt's retries. It ends so that no client is refused for good.
	refusalLasts = time.Minute
)

type markKind uint8

const (
	unmarked markKind = iota
	// splitByLimit marks a millisecond with items on both sides of a page's limit.
	splitByLimit
	// endOfWholePage marks the last millisecond of a page, if ccxt would not have got that far.
	endOfWholePage
	// startOfWholeRange marks a start_date whose range up to an end_date was one page.
	startOfWholeRange
)

type mark struct {
	kind markKind
	// refusedUntil is a time of Exchange.Monotonic. It is 0 until the mark has caused a refusal.
	refusedUntil int64
}

// spot is a millisecond in one of a key's lists, as seen in one direction.
type spot struct {
	list            uint64
	ms              int64
	rising, isStart bool
}

// marks holds the marks of one participant. The map older is dropped when newer is full.
type marks struct {
	mu           sync.Mutex
	newer, older map[spot]mark
}

func (m *marks) get(at spot) mark {
	m.mu.Lock()
	defer m.mu.Unlock()
	if found, has := m.newer[at]; has {
		return found
	}
	return m.older[at]
}

func (m *marks) set(at spot, to mark) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if to.kind == unmarked {
		delete(m.newer, at)
		delete(m.older, at)
		return
	}
	if m.newer == nil || len(m.newer) == marksKept {
		m.newer, m.older = map[spot]mark{}, m.newer
	}
	m.newer[at] = to
}

// trail connects a request with the earlier pages of the same list.
type trail struct {
	*marks
	// list is a hash of the API key and the request, without the request's times and cursor.
	list uint64
	now  int64
	// keepsWholePages is set by checkTrail.
	keepsWholePages bool
}

var listSeed = maphash.MakeSeed()

func (g *Gateway) trailOf(c *call) trail {
	list := maphash.Comparable(listSeed, param{c.key.ID, string(c.http.Path())})
	for name, value := range c.http.QueryArgs().All() {
		switch string(name) {
		case "start_date", "end_date", "after":
		default: // A sum does not depend on the sequence of the parameters.
			list += maphash.Comparable(listSeed, param{string(name), string(value)})
		}
	}
	own, _ := g.pageMarks.LoadOrStore(c.session, new(marks))
	return trail{marks: own.(*marks), list: list, now: g.on.Monotonic()}
}

func (p *page) spotAt(ms int64) spot { return spot{list: p.trail.list, ms: ms, rising: p.rising} }
func (p *page) spotOfStart() spot    { return spot{list: p.trail.list, ms: p.start, isStart: true} }

// mayBeTruncated reports whether the request may come from ccxt under another name.
func (p *page) mayBeTruncated() bool { return p.byTime && p.limited && !p.ccxt && !p.otherTimeFormat }

// splits reports whether the client may keep only a part of a millisecond of a page with n items.
func (p *page) splits(n int, ms func(int) int64) bool {
	return p.mayBeTruncated() && !p.trail.keepsWholePages && n > p.limit && ms(p.limit-1) == ms(p.limit)
}

// hidesTruncation reports whether a page must be longer for step 1. The adjacent millisecond is not
// far enough, because some clients continue at their last item's own time.
func (p *page) hidesTruncation(n int, ms func(int) int64) bool {
	return p.splits(n, ms) && n < maxWhole && max(ms(n-1)-ms(p.limit), ms(p.limit)-ms(n-1)) <= 1
}

// markTrail takes step 2 for a page of n items. It also removes the marks that earlier pages have
// left where this client may continue.
func (p *page) markTrail(n int, ms func(int) int64, more bool) {
	t := &p.trail
	if p.beginsRange() && more {
		t.set(p.spotOfStart(), mark{})
	} else if p.beginsRange() && p.end != math.MaxInt64 {
		t.set(p.spotOfStart(), mark{kind: startOfWholeRange})
	}
	if !p.mayBeTruncated() {
		return
	}
	atLimit, last := ms(min(n, p.limit)-1), ms(n-1)
	if p.splits(n, ms) && (atLimit != last || p.mayBeCCXT) {
		t.set(p.spotAt(atLimit), mark{kind: splitByLimit})
	} else {
		t.set(p.spotAt(atLimit), mark{})
	}
	if atLimit != last || t.keepsWholePages {
		t.set(p.spotAt(last), mark{kind: endOfWholePage})
	}
}

// hadWholeRange reports whether the client has got the newest items of its range already.
func (p *page) hadWholeRange() bool { return p.trail.get(p.spotOfStart()).kind == startOfWholeRange }

// checkTrail takes step 3.
func (p *page) checkTrail() *refusal {
	ms, continues := p.passed()
	if !continues || !p.mayBeTruncated() {
		return nil
	}
	t := &p.trail
	m := t.get(p.spotAt(ms))
	t.keepsWholePages = m.kind == endOfWholePage
	if m.kind != splitByLimit {
		return nil
	}
	if m.refusedUntil == 0 {
		m.refusedUntil = t.now + int64(refusalLasts)
		t.set(p.spotAt(ms), m)
	}
	if t.now >= m.refusedUntil {
		return nil
	}
	return invalid("more than %d items were on the last page, and its limit split those of the time %s, so paging "+
		"by time would leave some out: follow the header CB-AFTER. With ccxt, put the word ccxt into your "+
		"userAgent, and read the list again", p.limit, timeText(ms))
}
