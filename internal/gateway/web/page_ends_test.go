package web

import (
	"fmt"
	"net/http"
	"regexp"
	"sync/atomic"
	"testing"
	"time"

	"exchange/book"
	"exchange/internal/gateway"
)

func asCCXT(q *http.Request) {
	q.Header.Set("User-Agent", "Mozilla/5.0 Chrome/62.0.3202.94 Safari/537.36")
}

// sweep gives BOB so many fills in one millisecond.
func (r *replica) sweep(fills int) {
	r.send(r.ann, post(fmt.Sprintf(`"side":"sell","price":"10","size":"%d","max_floor":"1"`, fills)))
	r.expect(r.bob, post(fmt.Sprintf(`"side":"buy","price":"10","size":"%d"`, fills)), 200, `"done_reason":"filled"`)
}

// pageByTime reads BOB's fills in pages of 10, backward or forward, and returns their number and
// the last answer. As ccxt it drops what a page has beyond its limit.
func (r *replica) pageByTime(ccxt, forward bool) (int, answer) {
	found, bound := map[any]bool{}, ""
	if forward {
		bound = "&start_date=2026-01-01"
	}
	for {
		var a answer
		if ccxt {
			a = r.send(r.bob, "GET /fills?limit=10"+bound, asCCXT)
		} else {
			a = r.send(r.bob, "GET /fills?limit=10"+bound)
		}
		items, _ := a.value.([]any)
		if len(items) == 0 {
			return len(found), a
		} else if ccxt && len(items) > 10 {
			r.t.Fatalf("ccxt gets %d items", len(items))
		}
		for _, item := range items {
			found[item.(map[string]any)["trade_id"]] = true
		}
		ms := func(i int) int64 {
			ns, _ := parseTime(items[i].(map[string]any)["created_at"].(string))
			return millisecond(ns)
		}
		if bound = "&end_date=" + timeText(ms(len(items)-1)-1); forward {
			bound = "&start_date=" + timeText(ms(0)+1)
		}
	}
}

func TestPagingByTimeLosesNothing(t *testing.T) {
	r := newReplica(t)
	for _, fills := range []int{7, 7, 1, 10, 4} {
		r.sweep(fills)
	}
	for _, as := range [][2]bool{{false, false}, {true, false}, {true, true}} {
		if n, last := r.pageByTime(as[0], as[1]); n != 29 || last.status != 200 {
			t.Errorf("ccxt, forward %v: %d fills, and %s", as, n, last.text)
		}
	}
	r.sweep(25)
	if n, _ := r.pageByTime(false, false); n != 54 {
		t.Errorf("%d fills", n)
	}
	for _, forward := range []bool{false, true} {
		_, last := r.pageByTime(true, forward)
		last.expect(t, "ccxt beyond its limit", 400, "would leave some out")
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
