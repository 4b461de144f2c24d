package web

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/gateway"
)

// sweep gives BOB so many fills, normally in one millisecond.
func (r *replica) sweep(fills int) {
	r.send(r.ann, post(fmt.Sprintf(`"side":"sell","price":"10","size":"%d","max_floor":"1"`, fills)))
	r.expect(r.bob, post(fmt.Sprintf(`"side":"buy","price":"10","size":"%d"`, fills)), 200)
	r.expect(r.bob, "GET /orders/"+idOf(r.m.Orders()), 200, `"done_reason":"filled"`)
}

// reading is how many items a client has got, and its last answer.
type reading struct {
	items int
	last  answer
}

func millisecondOf(item any) int64 {
	ns, _ := parseTime(item.(map[string]any)["created_at"].(string))
	return millisecond(ns)
}

// A client is what a program adds to its requests.
type client = func(*http.Request)

func plainClient(*http.Request) {}

// jsonClient is ccxt for Go, or any other Go program with the same headers.
func jsonClient(q *http.Request) { q.Header.Set("Content-Type", "application/json") }

// pythonClient names a content type as ccxt does, but keeps its HTTP library's User-Agent.
func pythonClient(q *http.Request) {
	jsonClient(q)
	q.Header.Set("User-Agent", "python-requests/2.32.3")
}

func stockCCXT(q *http.Request) {
	jsonClient(q)
	q.Header.Set("User-Agent", "Mozilla/5.0 Chrome/62.0.3202.94 Safari/537.36")
}

// pager returns the items that a client keeps of a page, and the end of its next query. An empty
// query stops the client.
type pager func(a answer, items []any) (kept []any, next string)

// readList reads one of BOB's lists until an answer is empty or an error. No item may come twice.
func (r *replica) readList(list, first string, use pager, as ...client) reading {
	found := map[string]bool{}
	for query := first; ; {
		a := r.send(r.bob, list+query, as...)
		items, _ := a.value.([]any)
		if len(items) == 0 {
			return reading{len(found), a}
		}
		items, query = use(a, items)
		for _, item := range items {
			if found[fmt.Sprint(item)] {
				r.t.Fatalf("%s: %v comes twice", list, item)
			}
			found[fmt.Sprint(item)] = true
		}
		if query == "" {
			return reading{len(found), a}
		}
	}
}

// pageAsCCXT keeps limit items of each answer, and continues a millisecond beyond them. Forward it
// begins with since = 0.
func (r *replica) pageAsCCXT(list string, limit int, forward bool, as client) reading {
	if forward {
		return r.readList(list, "&start_date="+timeText(0), func(a answer, items []any) ([]any, string) {
			return byStartDate(a, items[max(len(items)-limit, 0):])
		}, as)
	}
	return r.readList(list, "", func(a answer, items []any) ([]any, string) {
		return byEndDate(a, items[:min(len(items), limit)])
	}, as)
}

// untilShort stops a client at the first page with fewer items than the limit.
func untilShort(limit int, use pager) pager {
	return func(a answer, items []any) ([]any, string) {
		if len(items) < limit {
			return items, ""
		}
		return use(a, items)
	}
}

// These are the ways in which other clients ask for the next page of fills.
func byHeader(a answer, items []any) ([]any, string) {
	return items, "&after=" + a.header.Get("CB-AFTER")
}

func byLastID(_ answer, items []any) ([]any, string) {
	return items, fmt.Sprint("&after=", items[len(items)-1].(map[string]any)["trade_id"])
}

func byEndDate(_ answer, items []any) ([]any, string) {
	return items, "&end_date=" + timeText(millisecondOf(items[len(items)-1])-1)
}

func byStartDate(_ answer, items []any) ([]any, string) {
	return items, "&start_date=" + timeText(millisecondOf(items[0])+1)
}

// expect requires all items, or with mayFail an error that says why they are missing.
func (got reading) expect(t *testing.T, what string, all int, mayFail bool) {
	t.Helper()
	failed := got.last.status == 400 && strings.Contains(got.last.text, "would leave some out")
	if !(mayFail && failed) && (got.items != all || got.last.status != 200) {
		t.Errorf("%s: %d of %d items, and %.200s", what, got.items, all, got.last.text)
	}
}

// All clients use one API key, so each meets the marks that the others have left.
func TestNoWayOfPagingLosesAnItem(t *testing.T) {
	for _, sweeps := range [][]int{{1, 1, 1, 1, 1, 1, 1}, {7, 7, 1, 10, 4}, {2, 25, 3}, {3, 3, 3, 3, 3, 3, 3}, {12}} {
		r, all := newReplica(t), 0
		for _, fills := range sweeps {
			r.sweep(fills)
			all += fills
		}
		for _, limit := range []int{1, 2, 3, 7, 10, 25, 1000} {
			list, since := fmt.Sprint("GET /fills?limit=", limit), "&start_date="+timeText(0)
			for _, way := range []struct {
				name, list, first string
				use               pager
			}{
				{"header", list, "", byHeader},
				{"header since", list + since, "", byHeader},
				{"header from an id", list + since, "&after=99999", byHeader},
				{"last id", list, "", byLastID},
				{"last id since", list + since, "", byLastID},
				{"end_date", list, "", byEndDate},
				{"end_date since", list + since, "", byEndDate},
				{"start_date", list, since, byStartDate},
			} {
				what := fmt.Sprint(sweeps, ", limit ", limit, ", ", way.name)
				r.readList(way.list, way.first, way.use).expect(t, what, all, false)
				r.readList(way.list, way.first, untilShort(limit, way.use)).expect(t, what+" until short", all, false)
				r.readList(way.list, way.first, way.use, pythonClient).expect(t, what+" with a content type", all, false)
				// Only behind the end of the list can this client be taken for ccxt.
				got := r.readList(way.list, way.first, untilShort(limit, way.use), jsonClient)
				got.expect(t, what+" with ccxt's headers", all, got.items == all && strings.HasSuffix(way.name, "_date"))
			}
			for _, forward := range []bool{true, false} {
				what := fmt.Sprint(sweeps, ", limit ", limit, ", forward ", forward)
				r.pageAsCCXT(list, limit, forward, stockCCXT).expect(t, what+", ccxt", all, slices.Max(sweeps) > limit)
				r.pageAsCCXT(list, limit, forward, jsonClient).expect(t, what+", renamed ccxt", all,
					slices.Max(sweeps) > 1 && all > limit)
			}
		}
	}
}

func TestAClientThatKeepsWholePagesIsNotTakenForCCXT(t *testing.T) {
	r := newReplica(t)
	for range 5 {
		r.sweep(3)
	}
	r.readList("GET /fills?limit=2", "", byEndDate, jsonClient).expect(t, "by end_date", 15, false)
	r.pageAsCCXT("GET /fills?limit=2", 2, false, plainClient).last.expect(t, "truncating", 400, "put the word ccxt")
}

// The error tells a client to follow CB-AFTER, and such a client may stop at a short page.
func TestARefusedClientStillGetsFullPages(t *testing.T) {
	const list = "GET /fills?limit=4"
	r := newReplica(t)
	for range 6 {
		r.sweep(3)
	}
	r.pageAsCCXT(list, 4, false, jsonClient).last.expect(t, "truncating", 400, "follow the header CB-AFTER")
	r.readList(list, "", untilShort(4, byHeader), jsonClient).expect(t, "by the header", 18, false)
}

func TestARefusalOutlastsRetriesAndThenEnds(t *testing.T) {
	r := newReplica(t)
	var waited atomic.Int64
	r.g.on.Monotonic = func() int64 { return now.UnixNano() + waited.Load() }
	r.sweep(3)
	const list = "GET /fills?limit=2"
	first := r.send(r.bob, list+"&start_date="+timeText(0), jsonClient)
	_, next := byStartDate(first, first.value.([]any))
	waited.Add(int64(time.Hour))
	for range 4 {
		r.send(r.bob, list+next, jsonClient).expect(t, "a retry", 400, "would leave some out")
	}
	waited.Add(int64(refusalLasts))
	r.send(r.bob, list+next, jsonClient).expect(t, "a later poll", 200, "[]")
}

func TestMarksAreBounded(t *testing.T) {
	var m marks
	for ms := range int64(5 * marksKept) {
		m.set(markKey{ms: ms}, mark{kind: splitByLimit})
		if m.get(markKey{ms: max(ms-marksKept, 0)}).kind == unmarked || len(m.newer)+len(m.older) > 2*marksKept {
			t.Fatalf("after %d marks, %d and %d are kept", ms+1, len(m.newer), len(m.older))
		}
	}
}

func TestOnlyAVeryLongRangeBeginsWithItsOldestItems(t *testing.T) {
	r := newReplica(t)
	const since = "GET /fills?limit=100&start_date=2026-01-01"
	for range 21 {
		r.sweep(50)
	}
	window := "&end_date=" + timeText(millisecond(r.time))
	r.readList(since, "", byLastID).expect(t, "by the last id", 1050, false)
	for range 150 {
		r.sweep(60)
	}
	r.readList(since, window, byEndDate).expect(t, "a short range of a long list", 1050, false)
	first := r.send(r.bob, since)
	if n, next := len(first.value.([]any)), first.header.Get("CB-AFTER"); n != 100 || next != "newer-100" {
		t.Errorf("the first page has %d fills, and the cursor %s", n, next)
	}
	r.readList(since, "", untilShort(100, byHeader)).expect(t, "by the header", 10_050, false)
	r.readList("GET /fills?", "&start_date=2026-01-01", byStartDate).expect(t, "without a limit", 10_050, false)
	r.readList(since, "", byLastID).last.expect(t, "by the last id", 400, "paging backward")
	r.readList(since, "", byEndDate).last.expect(t, "by end_date", 400, "paging backward")

	// Some clients page backward with the oldest item's own time, and drop repeated items.
	oldest := timeText(millisecondOf(first.value.([]any)[99]))
	r.expect(r.bob, since+"&end_date="+strings.TrimSuffix(oldest, "Z")+"250Z", 400, "paging backward")
	r.expect(r.bob, since+"&end_date="+oldest, 200, `"trade_id":1,`) // ccxt's until
}

// BOB trades three times. The market's time is two hours ahead at the second trade, and is then set
// back.
func TestARangeHasItsItemsAfterTheTimeWasSetBack(t *testing.T) {
	r := newReplica(t)
	r.sweep(1)
	r.time += int64(2 * time.Hour)
	r.sweep(1)
	r.time -= int64(2 * time.Hour)
	r.apply(book.SetTime())
	r.sweep(1)
	inHours := func(hours int) string { return timeText(now.Add(time.Duration(hours) * time.Hour).UnixMilli()) }
	for _, list := range []string{"GET /fills?product_id=ABC-USD", "GET /orders?status=all"} {
		for query, want := range map[string]int{
			"&start_date=" + inHours(0) + "&end_date=" + inHours(1): 2,
			"&after=older-&start_date=" + inHours(1):                1,
		} {
			items, _ := r.expect(r.bob, list+query, 200).value.([]any)
			if len(items) != want {
				t.Errorf("%s%s has %d items, want %d", list, query, len(items), want)
			}
		}
	}
}

func TestTheSameCustomerComesBackWithItsLists(t *testing.T) {
	r := newReplica(t)
	r.sweep(2)
	bob := book.ParticipantSpec{Name: "BOB"}
	r.propose(book.ParticipantChange{ParticipantSpec: bob, Op: book.OpRemove})
	r.propose(book.ParticipantChange{ParticipantSpec: bob, Op: book.OpAdd, SameCustomer: true})
	r.bob = r.addKey("BOB", true, 0)
	r.propose(book.TradeCancel{Match: 1})
	r.sweep(1)
	for list, want := range map[string]int{"GET /fills": 2, "GET /orders?status=all": 2} {
		items, _ := r.expect(r.bob, list, 200).value.([]any)
		if len(items) != want {
			t.Errorf("%s has %d items, want %d", list, len(items), want)
		}
	}
}

func TestACursorWithoutAnIDGivesAFullPage(t *testing.T) {
	r := newReplica(t)
	r.sweep(8)
	r.sweep(1)
	items, _ := r.send(r.bob, "GET /fills?limit=5&after=older-").value.([]any)
	if len(items) != 5 || fmt.Sprint(items[0].(map[string]any)["trade_id"]) != "9" {
		t.Errorf("the page has %v", items)
	}
}

func TestOnlyAPageForCCXTEndsEarly(t *testing.T) {
	r := newReplica(t)
	for range 4 {
		r.sweep(3)
	}
	for agent, want := range map[string]int{"my-bot/1.0": 9, "Chrome/120.0.1": 9, "my-bot/1.0 (CCXT)": 3} {
		a := r.send(r.bob, "GET /fills?limit=4", func(q *http.Request) { q.Header.Set("User-Agent", agent) })
		if got := len(a.value.([]any)); got != want {
			t.Errorf("%s gets %d fills, want %d", agent, got, want)
		}
	}
}

func TestABoundedListWithoutALimitIsWhole(t *testing.T) {
	r := newReplica(t)
	r.fill(1800)
	for query, want := range map[string]int{"": 1200, "?status=all": 1000, "?status=all&start_date=2026-01-01": 1800} {
		if got := len(r.send(r.ann, "GET /orders"+query).value.([]any)); got != want {
			t.Errorf("%s: %d orders, want %d", query, got, want)
		}
	}
}

func TestAListNamesItsOldestTime(t *testing.T) {
	r := newReplica(t)
	r.expect(r.ann, `POST /orders {"product_id":"BTC-EUR","side":"sell","price":"1","size":"1"}`, 200)
	r.expect(r.bob, `POST /orders {"product_id":"BTC-EUR","side":"buy","price":"1","size":"1"}`, 200)
	r.expect(r.bob, post(`"side":"buy","price":"1","size":"1"`), 200)
	for i := range book.KeptWebFills/2/500 + 2 {
		for session, c := range []book.Command{{Side: book.Sell, Display: 1}, {Side: book.Buy}} {
			c.Kind, c.Protocol, c.Session, c.Instrument, c.Qty, c.Price = book.Enter, book.Web, uint16(session+1), 1, 500, 1000
			c.ClientID = book.MakeClientID(fmt.Sprint("o", i))
			r.m.Apply(new(r.stamped(c)), nil)
			for r.m.Unfinished() != 0 {
				r.m.Apply(new(r.stamped(book.Command{Kind: book.Tick})), nil)
			}
		}
	}
	r.expect(r.bob, "GET /fills?limit=1", 200)
	r.expect(r.bob, "GET /fills?order_id="+idOf(3), 200, "[]")
	r.expect(r.bob, "GET /fills?order_id="+idOf(r.m.Orders()), 200, `"size":"1"`)
	r.expect(r.bob, "GET /fills?order_id="+idOf(2), 400, "has all fills only from")
	r.expect(r.bob, "GET /fills?before=0&limit=1", 400, "has all fills only from")
	refusal := r.expect(r.bob, "GET /fills?product_id=BTC-EUR", 400, "has all fills only from")
	r.expect(r.bob, "GET /fills?product_id=BTC-EUR&start_date="+regexp.MustCompile(`2026\S+Z`).FindString(refusal.text), 200, "[]")
	oldest := regexp.MustCompile(`2026\S+Z`).FindString(refusal.text)
	r.expect(r.bob, "GET /fills?product_id=BTC-EUR&limit=5&start_date="+oldest, 200, "[]")
	r.expect(r.bob, "GET /orders?status=all&product_id=BTC-EUR", 200, idOf(2))
}

func (r *replica) stamped(c book.Command) book.Command {
	r.time += int64(time.Millisecond)
	c.Time = r.time
	return c
}

// A client had seen three orders, and the exchange was restored to the first one.
func TestAResumeNoticesARestore(t *testing.T) {
	r := newReplica(t)
	order := post(`"side":"buy","price":"9","size":"1"`)
	r.send(r.ann, order)
	r.directory.SetHistories([]gateway.History{{First: r.m.Index() + 1, FirstMatch: 1, Began: time.UnixMicro(5000)}})
	r.subscribe(r.ann, map[string]any{"from_sequence": 6}).expect("error message=too_old reason=restored")
	for range 3 {
		r.send(r.ann, order)
	}
	r.subscribe(r.ann, map[string]any{"from_sequence": 6}).expect("error message=too_old reason=restored")
	r.subscribe(r.ann, map[string]any{"from_sequence": 2}).expect("subscriptions channels=sequence:2", "received sequence=5003")
	r.subscribe(r.ann, map[string]any{"from_sequence": 5003}).expect("subscriptions", "open sequence=5004")
	r.subscribe(r.ann, nil).expect("subscriptions channels=sequence:5008")
}

// While a list is read, one order arrives that rests, and then one that ends. A client that goes on
// from the newest order of the page must get both.
func TestAListSkipsNoOrderThatArrivesMeanwhile(t *testing.T) {
	for _, list := range []string{"GET /orders?status=all", "GET /orders?status=all&before=" + idOf(1)} {
		for at := int32(1); ; at++ {
			r := newReplica(t)
			var left atomic.Int32 // reads until the orders arrive
			read := r.g.on.Read
			r.g.on.Read = func(f func(*book.Market)) bool {
				if left.Add(-1) == 0 {
					r.expect(r.ann, post(`"side":"buy","price":"10","size":"1"`), 200, `"status":"open"`)
					r.expect(r.ann, post(`"side":"buy","price":"10","size":"1","time_in_force":"IOC"`), 200)
				}
				return read(f)
			}
			r.expect(r.bob, post(`"side":"buy","price":"9","size":"1"`), 200)
			r.expect(r.ann, post(`"side":"buy","price":"9","size":"1"`), 200)
			left.Store(at)
			page := r.expect(r.ann, list, 200)
			if left.Swap(0) > 0 {
				if at < 3 {
					t.Errorf("%s takes only %d reads", list, at-1)
				}
				break
			}
			next := r.expect(r.ann, "GET /orders?status=all&before="+page.header.Get("CB-BEFORE"), 200)
			if n := len(page.value.([]any)) + len(next.value.([]any)); n != 3 {
				t.Errorf("%s, orders before read %d: both pages have %d orders, want 3", list, at, n)
			}
		}
	}
}
