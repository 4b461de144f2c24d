package web

import (
	"regexp"

	"exchange/book"

	"github.com/valyala/fasthttp"
)

// ccxtHeaders is the pattern of the headers with which ccxt signs a request, in ccxt's order.
const ccxtHeaders = `CB-ACCESS-KEY:.*\nCB-ACCESS-SIGN:.*\nCB-ACCESS-TIMESTAMP: \d+\r\nCB-ACCESS-PASSPHRASE:.*\n`

var (
	// ccxtAgent matches ccxt's default User-Agent, which names an old browser. It also matches any
	// User-Agent that contains the word ccxt.
	ccxtAgent = regexp.MustCompile(`Chrome/62\.0\.3202\.94|(?i:ccxt)`)
	// nodeCCXT matches the last headers of ccxt for Node.js, whatever its User-Agent is. It adds
	// Accept-Encoding at the very end, where the usual HTTP libraries send other headers.
	nodeCCXT = regexp.MustCompile(ccxtHeaders +
		`Content-Type: application/json\r\nAccept-Encoding: gzip, deflate, br\s*$`)
	// possibleCCXT matches the headers that any version of ccxt can send. They are in ccxt's order,
	// or sorted by Go's HTTP client or a proxy, or in any order from a browser, which adds Origin.
	possibleCCXT = regexp.MustCompile(`(?i)` + ccxtHeaders +
		`|CB-ACCESS-KEY:.*\nCB-ACCESS-PASSPHRASE:.*\nCB-ACCESS-SIGN:.*\nCB-ACCESS-TIMESTAMP: \d+\r|\nOrigin:`)
	// libraryAgent matches an empty User-Agent, and the defaults of HTTP libraries that ccxt
	// replaces or does not use. Go's default is not listed, because ccxt for Go keeps it.
	libraryAgent = regexp.MustCompile(`(?i)^($|python(-requests|-urllib3?|-httpx)?/|node(-fetch|$)|undici|axios/|curl/)`)
)

// hintsAtCCXT reports whether a request's headers identify the client as ccxt, and whether ccxt
// could have sent them. The first test is strict, because ccxt gets short pages, at which other
// clients may stop without an error.
func hintsAtCCXT(h *fasthttp.RequestHeader) (is, mayBe bool) {
	switch {
	case ccxtAgent.Match(h.UserAgent()):
		return true, true
	case string(h.ContentType()) != "application/json", string(h.Peek("Accept")) == "application/json",
		libraryAgent.Match(h.UserAgent()):
		return false, false
	}
	return nodeCCXT.Match(h.RawHeaders()), possibleCCXT.Match(h.RawHeaders())
}

// On the WebSocket channel "user", ccxt ignores the messages "change" and "trade_cancel", and it
// must know an order before it gets the order's "match". So the gateway sends ccxt an extra
// "received" message with the order's current state. That message would mislead other clients, and
// ccxt cannot ask for it, so the gateway recognizes ccxt by the form of its subscription. The
// scripts in marketdata/peers/ccxt test this with the real library.

// ccxtLogin recognizes a subscription from ccxt by the order of its JSON keys. ccxt for Go sorts
// the keys, as other Go programs do, so its whole message must match. In both forms the timestamp
// is a number, whereas Coinbase's manual specifies a string.
var ccxtLogin = regexp.MustCompile(`"timestamp": ?\d+, ?"key": ?"[^"]*", ?"signature": ?"[^"]*", ?"passphrase"|` +
	`^\{"channels":\["user"\],"key":"[^"]*","passphrase":"[^"]*","product_ids":\[[^]]*\],"signature":"[^"]*",` +
	`"timestamp":\d+,"type":"subscribe"\}$`)

// ccxtOrders holds the ids of the open orders that were already sent on a connection from ccxt.
type ccxtOrders map[uint64]struct{}

// before updates the set of known orders with a report. If the report is a fill of an order that
// ccxt does not know, it returns the order's state before that fill. Otherwise it returns nil.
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

// frames appends the usual messages for a report, and the extra messages that ccxt needs.
func (known ccxtOrders) frames(u *user, out *messages, e *book.Event) {
	if earlier := known.before(e); earlier != nil {
		out.restate(earlier, out.first-1)
	}
	found := u.usual(out, e)
	if e.Leaves > 0 && (e.Kind == book.Reduced || e.Kind == book.Replaced || amends(e)) {
		out.restate(e, out.first+1)
	}
	if e.Kind == book.TradeCancelled && found {
		out.void(e)
	}
}

// restate appends an extra "received" message with an open order's size and remaining size.
func (out *messages) restate(e *book.Event, sequence uint64) {
	o := out.open("received", sequence, e)
	o.terms(e)
	o.size("remaining_size", e.Leaves*o.product.Lot)
	o.flag("restated", true)
	out.close(&o)
}

// void appends a "match" message of size 0 for a cancelled trade, which overwrites the trade in
// ccxt's list. The message has no sequence number, so ccxt does not apply it to an order.
func (out *messages) void(e *book.Event) {
	nothing := *e
	nothing.LastQty, nothing.Fee = 0, 0
	o := out.open("match", 0, e)
	o.match(&nothing)
	out.close(&o)
}
