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

// readList reads one of BOB's lists until an answer is empty or an error. use returns the items
// that the client keeps of a page, and the end of its next query. No item may come twice.
func (r *replica) readList(list, first string, use func(a answer, items []any) (kept []any, next string)) reading {
	found := map[string]bool{}
	for query := first; ; {
		a := r.send(r.bob, list+query)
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
	}
}

// pageAsCCXT keeps limit items of each answer, and continues a millisecond beyond them. Forward it
// begins with since = 0.
func (r *replica) pageAsCCXT(list string, limit int, forward bool) reading {
	if forward {
		return r.readList(list, "&start_date="+timeText(0), func(_ answer, items []any) ([]any, string) {
			items = items[max(len(items)-limit, 0):]
			return items, "&start_date=" + timeText(millisecondOf(items[0])+1)
		})
	}
	return r.readList(list, "", func(_ answer, items []any) ([]any, string) {
		items = items[:min(len(items), limit)]
		return items, "&end_date=" + timeText(millisecondOf(items[len(items)-1])-1)
	})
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

// Every client gets every fill once, or an error. The test also says where an error is allowed.
func TestNoWayOfPagingLosesAnItem(t *testing.T) {
	for _, sweeps := range [][]int{{1, 1, 1, 1, 1, 1, 1}, {7, 7, 1, 10, 4}, {2, 25, 3}} {
		r, all := newReplica(t), 0
		boundaries := map[int]bool{}
		for _, fills := range sweeps {
			r.sweep(fills)
			all += fills
			boundaries[all] = true
		}
		for _, limit := range []int{1, 3, 7, 10, 25, 1000} {
			list := fmt.Sprint("GET /fills?limit=", limit)
			since := list + "&start_date=2026-01-01"
			crowded := slices.Max(sweeps) > limit
			oldestFirst := all > limit && sweeps[0] < limit && !boundaries[limit]
			for name, c := range map[string]struct {
				reading
				mayFail bool
			}{
				"ccxt forward":      {r.pageAsCCXT(list, limit, true), crowded},
				"ccxt backward":     {r.pageAsCCXT(list, limit, false), crowded},
				"header":            {r.readList(list, "", byHeader), false},
				"header since":      {r.readList(since, "", byHeader), false},
				"header from an id": {r.readList(since, "&after=99999", byHeader), false},
				"last id":           {r.readList(list, "", byLastID), false},
				"last id since":     {r.readList(since, "", byLastID), oldestFirst},
				"end_date":          {r.readList(list, "", byEndDate), crowded},
				"end_date since":    {r.readList(since, "", byEndDate), oldestFirst},
			} {
				failed := c.last.status == 400 && strings.Contains(c.last.text, "would leave some out")
				if !(c.mayFail && failed) && (c.items != all || c.last.status != 200) {
					t.Errorf("%v, limit %d, %s: %d fills, and %s", sweeps, limit, name, c.items, c.last.text)
				}
			}
		}
	}
}

// A range of more than maxPage items never comes whole if the request names a limit.
func TestALongRangeBeginsWithItsOldestItems(t *testing.T) {
	r := newReplica(t)
	for range 21 {
		r.sweep(50)
	}
	const since = "GET /fills?limit=100&start_date=2026-01-01"
	first := r.send(r.bob, since)
	if n, next := len(first.value.([]any)), first.header.Get("CB-AFTER"); n != 100 || next != "newer-100" {
		t.Errorf("the first page has %d fills, and the cursor %s", n, next)
	}
	if got := r.readList(since, "", byHeader); got.items != 1050 || got.last.status != 200 {
		t.Errorf("%d fills, and %s", got.items, got.last.text)
	}
	r.readList(since, "", byLastID).last.expect(t, "by the last id", 400, "paging backward")
	r.readList(since, "", byEndDate).last.expect(t, "by end_date", 400, "paging backward")
}

// Some clients page backward with the oldest item's own time as end_date, and drop repeated items.
func TestAnItemsTimeAsEndDateLosesNoItem(t *testing.T) {
	r := newReplica(t)
	r.sweep(3)
	r.sweep(3)
	const since = "GET /fills?start_date=2026-01-01&limit="
	first := r.send(r.bob, since+"4").value.([]any)
	oldest := timeText(millisecondOf(first[len(first)-1]))
	exact := strings.TrimSuffix(oldest, "Z") + "250Z"
	r.expect(r.bob, since+"4&end_date="+exact, 400, "paging backward")
	r.expect(r.bob, since+"6&end_date="+exact, 200, `"trade_id":1,`)  // the first page had all fills
	r.expect(r.bob, since+"4&end_date="+oldest, 200, `"trade_id":1,`) // ccxt's until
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

func TestAListDoesNotDependOnTheUserAgent(t *testing.T) {
	r := newReplica(t)
	for range 4 {
		r.sweep(3)
	}
	for query, want := range map[string]string{"limit=4": "12 11 10", "limit=2": "12 11 10",
		"limit=4&start_date=2026-01-01": "3 2 1", "limit=3&start_date=2026-01-01": "12 11 10 9 8 7 6 5 4 3 2 1"} {
		for _, agent := range []string{"my-bot/1.0", "Mozilla/5.0 Chrome/62.0.3202.94 Safari/537.36"} {
			a := r.send(r.bob, "GET /fills?"+query, func(q *http.Request) { q.Header.Set("User-Agent", agent) })
			if got := a.column("trade_id"); got != want {
				t.Errorf("%s as %s: %s, want %s", query, agent, got, want)
			}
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
