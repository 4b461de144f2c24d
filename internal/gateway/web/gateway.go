package web

import (
	_ "embed"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"exchange/book"
	"exchange/internal/gateway"
	"exchange/internal/ledger"
	"exchange/internal/rate"
	"exchange/internal/store/reports"
	"exchange/internal/tcpstate"
	public "exchange/marketdata/web"

	"github.com/fasthttp/websocket"
	"github.com/valyala/fasthttp"
)

// Exchange is what the gateway needs of its replica. Any goroutine may call the functions, unless
// their comments say otherwise.
type Exchange struct {
	Directory *gateway.Directory
	Reports   *reports.Store
	Ledger    *ledger.Reader
	// Serving tells whether orders are taken here, and WhyNot tells a client why not.
	Serving func() bool
	WhyNot  func() string
	// Submit puts a command into the inbox; false: there is no room now.
	Submit func(*book.Command) bool
	// Read runs a function on the loop, and waits until what it saw may leave the replica; false:
	// the loop has ended.
	Read func(func(*book.Market)) bool
	// CatchUp waits until the replica has applied all that was decided before the call, without
	// writing to the log; false: the leader has not said how much that is.
	CatchUp func() bool
	// Entry is the index of the entry that is being applied. Only Applied calls it.
	Entry func() uint64
	// Monotonic never falls, and Wall is the time of day since the Unix epoch. Both are in ns.
	Monotonic, Wall func() int64
	// AllowPlain lets other hosts use the routes without TLS.
	AllowPlain bool
	// Origins gives those of the web pages that may use the routes; "*": any.
	Origins func() []string
}

// Gateway serves the private routes of one replica. The replica's loop calls Applied, Release,
// Answer and Refuse, none of which waits. Any goroutine may call the other methods.
type Gateway struct {
	on       Exchange
	products atomic.Pointer[products]
	requests requests
	barriers barriers
	users    users
	lists    listTurns
	counts   counts
	// pageMarks has the *marks of each web session that has read a list.
	pageMarks sync.Map

	limiting sync.Mutex
	rates    map[string]rate.Limiter // by key
}

// New makes a gateway.
func New(on Exchange) *Gateway {
	g := &Gateway{on: on, rates: map[string]rate.Limiter{}}
	g.requests.token.Store(rand.Uint64()>>2 + 1)
	return g
}

// call is a request whose signature is right.
type call struct {
	login
	http   *fasthttp.RequestCtx
	id     string // what the path has in the place of {id}
	params params
	// account is that of a new order, or the one that the request selects. It may be empty.
	account book.ClientID
}

// route appends the answer to a call.
type route func(g *Gateway, dst []byte, c *call) ([]byte, *refusal)

// routes are by path and method. All but GET need the right to trade.
var routes = map[string]map[string]route{
	"/orders":        {"GET": (*Gateway).listOrders, "POST": (*Gateway).createOrder, "DELETE": (*Gateway).cancelAll},
	"/orders/{id}":   {"GET": (*Gateway).getOrder, "DELETE": (*Gateway).cancelOrder},
	"/fills":         {"GET": (*Gateway).listFills},
	"/accounts":      {"GET": (*Gateway).listAccounts},
	"/accounts/{id}": {"GET": (*Gateway).getAccount},
	"/fees":          {"GET": (*Gateway).fees},

	"/transfers":               {"GET": (*Gateway).listTransfers},
	"/accounts/{id}/transfers": {"GET": (*Gateway).listTransfers},
	"/accounts/{id}/ledger":    {"GET": (*Gateway).listLedger},
}

//go:embed openapi.json
var openAPI []byte

// Handle answers a request, if its path is one of the gateway's, and tells whether it did.
func (g *Gateway) Handle(c *fasthttp.RequestCtx) bool {
	path, id := string(c.URI().PathOriginal()), ""
	named := strings.HasPrefix(path, "/orders/client") // a slash at its end is part of the client_oid
	if !c.IsDelete() && !named {                       // DELETE /orders/$ID with an empty ID must not cancel all orders
		path = strings.TrimSuffix(path, "/")
	}
	if first, rest, found := strings.Cut(strings.TrimPrefix(path, "/"), "/"); found {
		path, id = "/"+first+"/{id}", rest
		if !named {
			id = strings.TrimSuffix(rest, "/")
		}
	}
	path, id = belowAccount(path, id)
	methods, described := routes[path], path == "/openapi.json" && c.IsGet()
	if methods == nil && !described || websocket.FastHTTPIsWebSocketUpgrade(c) {
		return false
	}
	g.allowOrigin(c)
	c.SetContentType("application/json")
	c.Response.Header.Set(fasthttp.HeaderCacheControl, "no-store")
	switch serve := methods[string(c.Method())]; {
	case described:
		c.Response.SetBodyRaw(openAPI)
	case serve != nil:
		if bad := g.serve(c, serve, id); bad != nil {
			bad.write(c)
		}
	case c.IsOptions():
		c.SetStatusCode(fasthttp.StatusNoContent)
	default:
		allow := strings.Join(slices.Sorted(maps.Keys(methods)), ", ")
		c.Response.Header.Set(fasthttp.HeaderAllow, allow)
		refuse(fasthttp.StatusMethodNotAllowed, "method not allowed: use %s", allow).write(c)
	}
	g.counts.add(c)
	return true
}

func (g *Gateway) serve(http *fasthttp.RequestCtx, serve route, id string) (bad *refusal) {
	c := &call{http: http}
	body, bad := bodyOf(http)
	if bad != nil {
		return bad
	}
	request := signedRequest(http, body)
	if g.mayLogIn(request) && !g.on.Serving() { // it may not know the key yet
		return g.notServing()
	}
	c.login, bad = g.authenticate(request)
	if bad != nil {
		return bad
	}
	public.Identify(http, c.key.Participant)
	if !http.IsGet() && !c.key.Trade {
		return errReadOnly
	}
	// A late cancel of one order does no harm. Any other change could undo what its client has done
	// at another replica since.
	harmless := http.IsGet() || http.IsDelete() && id != ""
	if !harmless && tcpstate.Of(http.Conn()).LeftWhileWaiting(http.Time()) {
		return refuse(fasthttp.StatusServiceUnavailable, "the request was not executed, because the client "+
			"closed the connection while it waited; keep the connection open until the answer has come")
	}
	c.params, bad = paramsOf(http.QueryArgs(), body)
	if bad != nil {
		return bad
	}
	bad = g.takeOwner(c)
	if bad != nil {
		return bad
	}
	// All products are of the type spot.
	c.params = slices.DeleteFunc(c.params, func(p param) bool { return p == param{"market_type", "spot"} })
	c.id = id
	if strings.Contains(id, "%") {
		c.id = unescaped(id)
	}
	answer, bad := serve(g, http.Response.SwapBody(nil)[:0], c)
	http.Response.SwapBody(answer)
	if http.IsGet() && !g.valid(c.login) { // it was removed during the read
		return errKey
	}
	return bad
}

// allowOrigin lets a web page of another origin send signed requests, and read the answers.
func (g *Gateway) allowOrigin(c *fasthttp.RequestCtx) {
	origin, h := string(c.Request.Header.Peek("Origin")), &c.Response.Header
	if origin == "" {
		return
	}
	h.Set("Vary", "Origin")
	if known := g.on.Origins(); !slices.Contains(known, "*") && !slices.Contains(known, origin) {
		return
	}
	h.Set("Access-Control-Allow-Origin", origin)
	h.Set("Access-Control-Expose-Headers", "CB-BEFORE, CB-AFTER, "+missingHeader)
	if c.IsOptions() {
		h.Set("Access-Control-Allow-Methods", "GET, POST, DELETE")
		h.Set("Access-Control-Allow-Headers",
			"Content-Type, CB-ACCESS-KEY, CB-ACCESS-PASSPHRASE, CB-ACCESS-TIMESTAMP, CB-ACCESS-SIGN")
		h.Set("Access-Control-Max-Age", "600")
	}
}
