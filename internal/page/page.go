// Package page serves the web page that shows the market and the replicas of a cluster, and trades
// with an API key. Its files are in the program. The browser uses the replicas' WebSocket and REST
// itself (docs/reference/ws.md, docs/reference/rest.md), and goes on at another replica when one
// dies.
//
//	page.go              the HTTP side: files, the list of replicas, the Content-Security-Policy
//	assets/index.html    the page
//	assets/main.js       wires the parts together
//	assets/feed.js       market data of one instrument, from whichever replica answers
//	assets/answer.js     requests, with errors in plain words
//	assets/dom.js        redraws that keep a click, the focus and a selection
//	assets/markets.js    the list of markets
//	assets/book.js       price levels and their depth; the levels near the indicative price
//	assets/auction.js    the phase, and the demand and supply of an auction
//	assets/call_end.js   when the call phase ends
//	assets/trades.js     trades
//	assets/candles.js    candles and volume bars, drawn by TradingView's lightweight-charts
//	assets/numbers.js    quantities and prices as text
//	assets/replicas.js   the replicas' roles and progress
//	assets/stop.js       whether trading has stopped, and why
//	assets/login.js      the dialog for an API key
//	assets/account.js    signed requests, repeated at the next replica
//	assets/ticket.js     the order form's types and times in force
//	assets/form.js       the order form, and its question about a doubtful price
//	assets/estimate.js   what an order costs against the order book
//	assets/orders.js     order entry, and the participant's orders
//	assets/money.js      its balances, fills and fee rates
//	assets/ledger.js     its deposits and its ledger
//	assets/afford.js     the largest order that a balance covers
//	assets/demo.js       a demo's key, and its buttons that end the leader
//	assets/market.js     a demo's ranking, a firm's rank and profit, and the resets
//
// The operator's page, on the port admin, shares the style sheet, the charts and some modules:
//
//	operator/index.html  the page
//	operator/main.js     wires the parts together
//	operator/health.js   the verdict, the alarms and the latest events
//	operator/members.js  members and their versions
//	operator/hour.js     rates and latencies
//	operator/lists.js    the lists of reference data, trades, money and actions
//	operator/browse.js   shows a list, with its filter and its pages
//	operator/buttons.js  the buttons of actions
//	operator/action.js   the dialog for an action
//	operator/danger.js   which actions are dangerous, and why
//	operator/request.js  requests to the replica
//	operator/table.js    tables
//
// The browser runs these files as they are. check/run.sh checks their JSDoc types, and lints them.
package page

import (
	"crypto/sha256"
	"embed"
	"encoding/json"
	"fmt"
	"path"
	"strings"
	"sync"

	"github.com/fasthttp/websocket"
	"github.com/valyala/fasthttp"
)

//go:embed assets operator
var assets embed.FS

// Path is where everything is that the page needs; the page itself is at "/".
const Path = "/page/"

// OperatorPath is the same for the operator's page.
const OperatorPath = "/operator/"

// Cluster is what the page knows of the cluster that it shows. It gets it at /page/cluster.
type Cluster struct {
	Name string `json:"cluster"`
	// Replica is the one that serves the page; 0: the demo does.
	Replica  int       `json:"replica"`
	Replicas []Replica `json:"replicas"`
	// Token lets a demo's page get its key and end the leader; empty: this is no demo.
	Token string `json:"token,omitempty"`
	// OperatorURL is the operator's page with its login. Only a page with a Token gets it.
	OperatorURL string `json:"operator_url,omitempty"`
}

// Replica is where a browser finds a replica's market data.
type Replica struct {
	ID  int    `json:"id"`
	URL string `json:"url"` // http://HOST:PORT; empty: the page's own origin
}

// file is one of the assets.
type file struct {
	kind, tag string
	body      []byte
}

// The files are read at the first request, because most runs of the program serve no page.
var (
	files         = sync.OnceValue(func() map[string]file { return readFiles("assets", Path) })
	operatorFiles = sync.OnceValue(func() map[string]file { return readFiles("operator", OperatorPath) })
)

// readFiles returns the files of a directory by their paths in requests.
func readFiles(dir, prefix string) map[string]file {
	kinds := map[string]string{
		".html": "text/html; charset=utf-8", ".css": "text/css; charset=utf-8", ".js": "text/javascript; charset=utf-8",
		".txt": "text/plain; charset=utf-8", ".svg": "image/svg+xml",
	}
	all := map[string]file{}
	entries, err := assets.ReadDir(dir)
	if err != nil {
		panic(err)
	}
	for _, e := range entries {
		body, err := assets.ReadFile(dir + "/" + e.Name())
		if err != nil {
			panic(err)
		}
		at := prefix + e.Name()
		if e.Name() == "index.html" {
			at = "/"
		}
		all[at] = file{kind: kinds[path.Ext(e.Name())], tag: fmt.Sprintf(`"%x"`, sha256.Sum256(body))[:18] + `"`,
			body: body}
	}
	return all
}

// Answer answers a request for the page or for what belongs to it; false: it is for something else,
// as every WebSocket handshake is.
func Answer(c *fasthttp.RequestCtx, cluster func() Cluster) bool {
	if !asksForFile(c) {
		return false
	}
	if string(c.Path()) != Path+"cluster" {
		return answerFile(c, files(), func() []Replica { return cluster().Replicas })
	}
	body, err := json.Marshal(cluster())
	if err != nil {
		panic(err)
	}
	setHeaders(c)
	c.SetContentType("application/json")
	c.SetBody(body)
	return true
}

// AnswerOperator answers a request for a file of the operator's page; false: it is for something
// else. That page connects to its own port only.
func AnswerOperator(c *fasthttp.RequestCtx) bool {
	none := func() []Replica { return nil }
	return asksForFile(c) && (answerFile(c, operatorFiles(), none) || answerFile(c, files(), none))
}

func asksForFile(c *fasthttp.RequestCtx) bool {
	return (c.IsGet() || c.IsHead()) && !websocket.FastHTTPIsWebSocketUpgrade(c)
}

// answerFile answers with one of the files, if the request is for one. The page may connect to the
// replicas.
func answerFile(c *fasthttp.RequestCtx, files map[string]file, replicas func() []Replica) bool {
	at := string(c.Path())
	f, ok := files[at]
	if !ok {
		return false
	}
	setHeaders(c)
	h := &c.Response.Header
	if at == "/" {
		h.Set("Content-Security-Policy", policy(replicas()))
	}
	h.Set("ETag", f.tag)
	if string(c.Request.Header.Peek("If-None-Match")) == f.tag {
		c.SetStatusCode(fasthttp.StatusNotModified)
		return true
	}
	c.SetContentType(f.kind)
	c.SetBody(f.body)
	return true
}

func setHeaders(c *fasthttp.RequestCtx) {
	h := &c.Response.Header
	h.Set("Cache-Control", "no-cache") // the next version of the program may have another page
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
}

// policy allows the page's own files, and connections to the replicas alone.
func policy(replicas []Replica) string {
	var b strings.Builder
	b.WriteString("default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; connect-src 'self'")
	for _, r := range replicas {
		if r.URL != "" {
			b.WriteString(" " + r.URL + " ws" + strings.TrimPrefix(r.URL, "http"))
		}
	}
	return b.String()
}
