package web

import (
	"bytes"
	"math"
	"regexp"

	"exchange/book"

	"github.com/valyala/fasthttp"
)

// ccxt reads less of the format than other clients, and would lose data without an error. What it
// needs instead would confuse the others, so the gateway recognises it:
//
//   - It pages by time alone, and cuts each page to its limit. So its pages end before a
//     millisecond that does not fit, and with start_date they begin at that time.
//   - On the channel user it ignores change and trade_cancel, and needs an order before its match.
//     So it also gets the state of an open order as a further message received.
//
// marketdata/peers/ccxt holds both against ccxt itself.

// fromCCXT recognises the one browser version that ccxt's class for Coinbase Exchange names.
func fromCCXT(c *fasthttp.RequestCtx) bool {
	return bytes.Contains(c.UserAgent(), []byte("Chrome/62.0.3202.94"))
}

// ccxtLogin matches the order in which ccxt writes a subscription's login. Its handshake has no
// User-Agent.
var ccxtLogin = regexp.MustCompile(`"timestamp": ?\d+, ?"key": ?"[^"]*", ?"signature": ?"[^"]*", ?"passphrase"`)

// passedMillisecond returns the page of the millisecond next to which ccxt goes on; nil: this is no
// further page of ccxt's. If that millisecond has more than a page, ccxt has skipped the rest.
func (p *page) passedMillisecond() *page {
	passed := *p
	switch {
	case !p.ccxt || !p.byTime || p.whole || !p.rising && p.end == math.MaxInt64:
		return nil
	case p.rising:
		passed.start, passed.end = p.start-1, p.start-1
	default:
		passed.start, passed.end = p.end+1, p.end+1
	}
	return &passed
}

func errCrowded(limit int, ms int64) *refusal {
	return invalid("more than %d items have the time %s, so paging by time would leave some out: "+
		"give since, and neither a limit nor paginate", limit, timeText(ms))
}

var errTooMany = invalid("the list has more than %d items: narrow it, or use paginate", maxWhole)

// ccxtOrders has the open orders that a connection of ccxt knows.
type ccxtOrders map[uint64]struct{}

// before gives the state that ccxt needs before the messages of a report; nil: it needs none.
func (known ccxtOrders) before(e *book.Event) *book.Event {
	_, told := known[e.OrderID]
	if e.Leaves > 0 && e.Kind != book.Cancelled {
		known[e.OrderID] = struct{}{}
	} else {
		delete(known, e.OrderID)
	}
	if told || e.Kind != book.Filled || e.Code == book.Correction {
		return nil
	}
	earlier := *e
	earlier.Leaves += e.LastQty
	return &earlier
}

// frames appends the messages of a report for ccxt.
func (known ccxtOrders) frames(u *user, out *messages, e *book.Event) {
	if earlier := known.before(e); earlier != nil {
		out.restate(earlier, out.first-1)
	}
	found := u.usual(out, e)
	if e.Leaves > 0 && (e.Kind == book.Reduced || amends(e)) {
		out.restate(e, out.first+1)
	}
	if e.Kind == book.TradeCancelled && found {
		out.void(e)
	}
}

// restate appends the size and the remaining size of an open order.
func (out *messages) restate(e *book.Event, sequence uint64) {
	o := out.open("received", sequence, e)
	o.terms(e)
	o.size("remaining_size", e.Leaves*o.product.Lot)
	o.flag("restated", true)
	out.close(&o)
}

// void appends a cancelled trade as a match of the size 0, which takes its place in ccxt's list of
// trades. ccxt adds a match without a sequence to no order.
func (out *messages) void(e *book.Event) {
	nothing := *e
	nothing.LastQty, nothing.Fee = 0, 0
	o := out.open("match", 0, e)
	o.match(&nothing)
	out.close(&o)
}
