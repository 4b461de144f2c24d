package web

import (
	"regexp"

	"exchange/book"

	"github.com/valyala/fasthttp"
)

// ccxtAgent matches the old browser that ccxt names as its User-Agent, and the word by which a bot
// with its own User-Agent asks for the same pages (paging.go).
var ccxtAgent = regexp.MustCompile(`Chrome/62\.0\.3202\.94|(?i:ccxt)`)

// hintsAtCCXT reports whether a request for a list is from ccxt, and whether it may be. ccxt names
// a content type although it sends no body, but so do some other clients.
func hintsAtCCXT(h *fasthttp.RequestHeader) (is, mayBe bool) {
	is = ccxtAgent.Match(h.UserAgent())
	return is, is || string(h.ContentType()) == "application/json"
}

// On the channel user, ccxt ignores the messages change and trade_cancel, and must know an order
// before its match. So it also gets the state of an open order as a further message received. That
// message would mislead other clients, and ccxt cannot ask for it, so the gateway recognises ccxt's
// subscription. marketdata/peers/ccxt tests this with ccxt itself.

// ccxtLogin matches the order in which ccxt writes a subscription's login. ccxt for Go sorts the
// keys, as other Go programs do, so its whole message must match. In both forms the timestamp is a
// number, where Coinbase's manual has a string.
var ccxtLogin = regexp.MustCompile(`"timestamp": ?\d+, ?"key": ?"[^"]*", ?"signature": ?"[^"]*", ?"passphrase"|` +
	`^\{"channels":\["user"\],"key":"[^"]*","passphrase":"[^"]*","product_ids":\[[^]]*\],"signature":"[^"]*",` +
	`"timestamp":\d+,"type":"subscribe"\}$`)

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
