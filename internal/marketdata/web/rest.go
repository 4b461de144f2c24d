package web

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"exchange/internal/marketdata/ws"

	"github.com/fasthttp/websocket"
	"github.com/valyala/fasthttp"
)

// Server answers public requests for market data, in the format of Coinbase Exchange:
//
//	GET /ws                                    the WebSocket feed; any other path can be upgraded too
//	GET /products[/ID]                         the listed products
//	GET /products/spark-lines                  the newest candles of all products
//	GET /products/ID/book?level=1|2|3          best prices, all prices, all orders
//	GET /products/ID/trades[?limit=&before=&after=]
//	GET /products/ID/ticker, /products/ID/stats
//	GET /products/ID/candles?granularity=60|300|900|3600|21600|86400[&start=&end=]
//	GET /currencies[/ID], /time
//
// The body of an error is {"message":…}, as at Coinbase.
type Server struct {
	feed     *market
	books    largeBooks
	upgrader websocket.FastHTTPUpgrader
}

// Clients returns the number of admitted WebSocket clients.
func (s *Server) Clients() int { return s.feed.countClients() }

func newServer(feed *market) *Server {
	s := &Server{feed: feed, books: largeBooks{feed: feed, book: map[bookOf]*Shared[[]byte]{}}}
	s.upgrader = websocket.FastHTTPUpgrader{
		HandshakeTimeout: httpReadTimeout, ReadBufferSize: 1 << 10, WriteBufferSize: 1 << 10,
		CheckOrigin: s.mayRead,
	}
	return s
}

// mayRead reports whether the request's origin may read market data. It allows requests without an
// Origin header, pages from this host and port, and the configured origins.
func (s *Server) mayRead(c *fasthttp.RequestCtx) bool {
	origin := string(c.Request.Header.Peek("Origin"))
	if origin == "" || slices.Contains(s.feed.cfg.Origins, "*") || slices.Contains(s.feed.cfg.Origins, origin) {
		return true
	}
	if more := s.feed.Origins; more != nil && slices.Contains(more(), origin) {
		return true
	}
	_, host, ok := strings.Cut(origin, "://")
	return ok && strings.EqualFold(host, string(c.Host()))
}

// Handle answers a request.
func (s *Server) Handle(c *fasthttp.RequestCtx) {
	otherMethod := !c.IsGet() && !c.IsHead()
	if otherMethod && !slices.Contains([]string{"", "ws", "time", "products", "currencies"}, segments(c)[0]) {
		refuse(c, fasthttp.StatusNotFound, notOffered) // not 405, after which clients would retry
		return
	} else if otherMethod {
		RefuseMethod(c, "GET, HEAD", "only GET and HEAD are answered here")
		return
	}
	if origin := c.Request.Header.Peek("Origin"); len(origin) > 0 {
		c.Response.Header.Set("Vary", "Origin")
		if s.mayRead(c) {
			c.Response.Header.SetBytesV("Access-Control-Allow-Origin", origin)
		}
	}
	path := strings.Trim(string(c.Path()), "/")
	// A request for an upgrade to HTTP/2 is not a WebSocket upgrade, and gets the normal answer.
	if upgrade := websocket.FastHTTPIsWebSocketUpgrade(c); path == "ws" && !upgrade {
		refuse(c, fasthttp.StatusUpgradeRequired, "this is a WebSocket: connect to it with ws://")
		c.Response.Header.Set("Upgrade", "websocket")
		c.Response.Header.Set("Connection", "Upgrade")
		return
	} else if upgrade {
		s.socket(c)
		return
	}
	parts := segments(c)
	switch {
	case path == "time":
		give(c, ws.AppendTime(nil, time.Now().UnixNano()))
	case parts[0] == "products" && len(parts) == 3 && parts[2] == "book":
		s.book(c, parts[1])
	case parts[0] == "currencies" && len(parts) <= 2, parts[0] == "products" && len(parts) <= 3:
		if err := s.feed.current(); err != nil {
			unavailable(c, err)
			return
		}
		defer s.feed.mu.Unlock()
		s.market(c, parts)
	default:
		refuse(c, fasthttp.StatusNotFound, notOffered)
	}
}

// notOffered is the error message for an unknown route.
const notOffered = "not found: this route is not offered. There are /products, /products/ID/book, trades, ticker, " +
	"candles and stats, /currencies, /time and /ws; /v1/status of the replica. /openapi.json lists all"

// segments splits the request's path at its slashes. An escaped slash (%2F) is part of a name, and
// does not split the path.
func segments(c *fasthttp.RequestCtx) []string {
	asked := string(c.URI().PathOriginal())
	if !strings.Contains(strings.ToUpper(asked), "%2F") {
		return strings.Split(strings.Trim(string(c.Path()), "/"), "/")
	}
	parts := strings.Split(strings.Trim(asked, "/"), "/")
	for i := range parts {
		if name, err := url.PathUnescape(parts[i]); err == nil {
			parts[i] = name
		}
	}
	return parts
}

// named returns the product for a segment of a path, or nil. A product id may itself contain %XX
// escapes. Clients should escape those again, but some send the id unchanged. A pair such as
// EUR-USD is also found under EUR/USD.
func named(m *ws.Market, name string) *ws.Product {
	if p := m.Product(name); p != nil {
		return p
	}
	return cmp.Or(m.Product(url.PathEscape(name)), m.Product(strings.Replace(name, "/", "-", 1)))
}

// socket upgrades the request to a WebSocket connection.
func (s *Server) socket(c *fasthttp.RequestCtx) {
	if s.feed.cfg.MaxConnections == 0 {
		refuse(c, fasthttp.StatusServiceUnavailable, "WebSocket is not served here: web.max_connections is 0")
		return
	}
	if !s.mayRead(c) {
		refuse(c, fasthttp.StatusForbidden, fmt.Sprintf("a page from %q may not read this feed: add that origin to "+
			"the setting web.origins", c.Request.Header.Peek("Origin")))
		return
	}
	// If the handshake is invalid, Upgrade has already sent the error response.
	_ = s.upgrader.Upgrade(c, s.feed.serveWebSocket)
}

// unavailable answers with status 503, and asks the client to retry after a second.
func unavailable(c *fasthttp.RequestCtx, why error) {
	refuse(c, fasthttp.StatusServiceUnavailable, why.Error())
	c.Response.Header.Set(fasthttp.HeaderRetryAfter, "1")
}

// refuse answers with the given status and a JSON error message.
func refuse(c *fasthttp.RequestCtx, status int, message string) {
	c.Response.ResetBody()
	c.SetStatusCode(status)
	c.SetContentType("application/json")
	_ = json.NewEncoder(c).Encode(map[string]string{"message": message}) // neither encoding nor writing can fail
}

// give sets a JSON body as the answer, without copying it.
func give(c *fasthttp.RequestCtx, body []byte) {
	c.SetContentType("application/json")
	c.Response.SetBodyRaw(body)
}

// market answers a request below /products or /currencies. The caller holds the market's mutex.
func (s *Server) market(c *fasthttp.RequestCtx, parts []string) {
	m := s.feed.market
	switch {
	case parts[0] == "currencies" && len(parts) == 1:
		give(c, m.AppendCurrencies(nil))
		return
	case parts[0] == "currencies":
		text := m.AppendCurrency(nil, parts[1])
		if text == nil {
			// an id may itself contain %XX, which the client may not have escaped again
			text = m.AppendCurrency(nil, url.PathEscape(parts[1]))
		}
		if text != nil {
			give(c, text)
			return
		}
		refuse(c, fasthttp.StatusNotFound, "no such currency: /currencies lists all")
		return
	case len(parts) == 1:
		give(c, m.AppendProducts(nil))
		return
	case len(parts) == 2 && parts[1] == "spark-lines" && named(m, parts[1]) == nil:
		give(c, m.AppendSparkLines(nil))
		return
	case len(parts) == 2 && parts[1] == "volume-summary" && named(m, parts[1]) == nil:
		refuse(c, fasthttp.StatusNotFound, notOffered)
		return
	}
	p := named(m, parts[1])
	if p == nil {
		refuse(c, fasthttp.StatusNotFound, errNoProduct.Error())
		return
	}
	if len(parts) == 2 {
		give(c, m.AppendProduct(nil, p))
		return
	}
	switch parts[2] {
	case "trades":
		s.trades(c, p)
	case "ticker":
		give(c, m.AppendTickerAnswer(nil, p))
	case "stats":
		give(c, m.AppendStats(nil, p))
	case "candles":
		s.candles(c, p)
	default:
		refuse(c, fasthttp.StatusNotFound, "not found: a product has book, trades, ticker, stats and candles")
	}
}

// trades answers a request for /products/ID/trades, with Coinbase's paging. The header cb-before
// has the id of the newest trade in the answer, and cb-after that of the oldest. The parameter
// after=ID asks for older trades, and before=ID asks for newer trades.
//
// Only a product's newest trades are in memory (ws.TradesKept), and the client always learns if
// older trades are missing. The oldest available page has the header Trades-Missing, and a request
// for a still older page gets status 400.
func (s *Server) trades(c *fasthttp.RequestCtx, p *ws.Product) {
	limit, ok := number(c, "limit", ws.TradesKept, 1, ws.TradesKept)
	older, okOlder := number(c, "after", 0, 0, math.MaxInt64)
	newer, okNewer := number(c, "before", 0, 0, math.MaxInt64)
	if !ok || !okOlder || !okNewer {
		return
	}
	text, first, last := s.feed.market.AppendTrades(nil, p, int(limit), uint64(older), uint64(newer))
	if from := p.TradesKeptFrom(); from > uint64(newer)+1 && (older == 0 || older > newer+1) {
		why := fmt.Sprintf("only the last %d trades of a product are kept here, from trade_id %d on: "+
			"ask the exchange for older ones", ws.TradesKept, from)
		if first == 0 && older != 0 {
			refuse(c, fasthttp.StatusBadRequest, why)
			return
		}
		if _, next, _ := s.feed.market.AppendTrades(nil, p, 1, last, uint64(newer)); next == 0 {
			c.Response.Header.Set("Trades-Missing", why)
		}
	}
	if first != 0 {
		c.Response.Header.Set("cb-before", strconv.FormatUint(first, 10))
		c.Response.Header.Set("cb-after", strconv.FormatUint(last, 10))
	}
	give(c, text)
}

func (s *Server) candles(c *fasthttp.RequestCtx, p *ws.Product) {
	granularity, ok := number(c, "granularity", 60, 1, math.MaxInt64)
	start, okStart := moment(c, "start", 0)
	end, okEnd := moment(c, "end", math.MaxInt64)
	switch {
	case !ok || !okStart || !okEnd:
	case !slices.Contains(ws.Granularities, granularity):
		refuse(c, fasthttp.StatusBadRequest, fmt.Sprintf("granularity: choose one of %v seconds", ws.Granularities))
	case c.QueryArgs().Has("start") && c.QueryArgs().Has("end") && (end-start)/granularity > ws.CandlesGiven:
		refuse(c, fasthttp.StatusBadRequest, fmt.Sprintf("start, end: more than %d candles between them",
			ws.CandlesGiven))
	default:
		give(c, s.feed.market.AppendCandles(nil, p, granularity, start, end))
	}
}

// number parses an integer query parameter in the range from lo to hi. If the query lacks the
// parameter, the result is the value of the argument absent. If the parameter is invalid, number
// answers with status 400 and returns false.
func number(c *fasthttp.RequestCtx, name string, absent, lo, hi int64) (int64, bool) {
	text := c.QueryArgs().Peek(name)
	if len(text) == 0 {
		return absent, true
	}
	n, err := strconv.ParseInt(string(text), 10, 64)
	if err != nil || n < lo || n > hi {
		refuse(c, fasthttp.StatusBadRequest, fmt.Sprintf("%s: give a number from %d to %d", name, lo, hi))
		return 0, false
	}
	return n, true
}

// moment parses a query parameter with a time, and returns seconds since the Unix epoch. It accepts
// RFC 3339 (with or without a zone), a date, or a number of seconds. If the query lacks the
// parameter, the result is the value of the argument absent. If the parameter is invalid, moment
// answers with status 400 and returns false.
func moment(c *fasthttp.RequestCtx, name string, absent int64) (int64, bool) {
	text := string(c.QueryArgs().Peek(name))
	if text == "" {
		return absent, true
	}
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return n, true
	}
	text = strings.Replace(text, " ", "+", 1) // an unescaped + in the zone offset arrives as a space
	for _, layout := range []string{time.RFC3339Nano, "2006-01-02T15:04:05", "2006-01-02"} {
		if t, err := time.Parse(layout, text); err == nil {
			return t.Unix(), true
		}
	}
	refuse(c, fasthttp.StatusBadRequest, name+": give a time like 2026-03-09T14:30:00Z, or seconds since 1970")
	return 0, false
}
