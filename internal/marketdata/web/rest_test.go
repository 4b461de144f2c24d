package web

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"exchange/book"
)

// ask sends one request over a new connection. The port has separate limits for public and for
// internal paths, and a connection's first request decides which of them the connection belongs to.
func (r *replica) ask(path string) (*http.Response, error) {
	fresh := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	return fresh.Get("http://" + r.address + path)
}

func (r *replica) get(path string) (status int, body string, header http.Header) {
	response, err := r.ask(path)
	if err != nil {
		r.venue.t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		r.venue.t.Fatal(err)
	}
	return response.StatusCode, string(text), response.Header
}

func TestRESTAnswers(t *testing.T) {
	v := openWebVenue(t)
	v.apply(book.Command{Kind: book.ListInstrument, ClientID: marketName("Z/5%"), Price: 100, Qty: 1})
	v.order(book.Buy, 100, 1000)
	v.order(book.Sell, 30, 1000)
	r := v.replica(nil)
	id := "00000000-0000-0000-0000-000000000001"
	for _, test := range []struct {
		path   string
		status int
		want   string
	}{
		{"/products", 200, `[{"id":"ABC-USD","base_currency":"ABC"`},
		{"/products/XYZ-USD", 200, `{"id":"XYZ-USD"`},
		{"/products/ABC-USD/book", 200, `"bids":[["10.00","70",1]],"asks":[]}`},
		{"/products/ABC-USD/book?level=2", 200, `"bids":[["10.00","70",1]],"asks":[]}`},
		{"/products/ABC-USD/book?level=3", 200, `"bids":[["10.00","70","` + id + `"]],"asks":[]}`},
		{"/products/ABC-USD/book?level=4", 400, `{"message":"level: give a number from 1 to 3"}`},
		{"/products/ABC-USD/trades", 200, `[{"trade_id":1,"side":"buy","size":"30","price":"10.00","time":"2026-03-09T14:30:00.`},
		{"/products/ABC-USD/trades?limit=x", 400, `{"message":"limit`},
		{"/products/ABC-USD/trades?after=1", 200, `[]`},
		{"/products/ABC-USD/ticker", 200, `"price":"10.00","size":"30","bid":"10.00","ask":null,"volume":"30"`},
		{"/products/ABC-USD/stats", 200, `{"open":"10.00","high":"10.00","low":"10.00","last":"10.00","volume":"30"`},
		{"/products/ABC-USD/candles?granularity=3600", 200, `[[1773064800,10.00,10.00,10.00,10.00,30]]`},
		{"/products/ABC-USD/candles?granularity=60&start=2026-03-09T15:00:00Z", 200, `[]`},
		{"/products/ABC-USD/candles?start=2026-03-09T16:00:00+01:00", 200, `[]`},
		{"/products/ABC-USD/candles?start=2026-03-09T15:00:00%2B01:00", 200, `[[1773066600,10.00`},
		{"/products/ABC-USD/candles?granularity=61", 400, `{"message":"granularity`},
		{"/products/ABC-USD/candles?granularity=60&start=0&end=2026-03-09", 400, `{"message":"start, end`},
		{"/products/ABC-USD/candles?start=yesterday", 400, `{"message":"start`},
		{"/currencies", 200, `[{"id":"ABC"`},
		{"/currencies/USD", 200, `{"id":"USD"`},
		{"/currencies/EUR", 404, `{"message":"no such currency`},
		// A product id that contains % may appear in the path without further escaping.
		{"/products/Z%2F5%25-USD/book?level=2", 200, `"bids":[],"asks":[]}`},
		{"/products/Z%2F5%25-USD", 200, `{"id":"Z%2F5%25-USD"`},
		{"/products/Z%252F5%2525-USD/ticker", 200, `"trade_id":0`}, // the % signs of the product id are escaped
		{"/currencies/Z%2F5%25", 200, `{"id":"Z%2F5%25"`},
		{"/products/Z/5%25-USD/book", 404, `{"message":"not found`},
		{"/products/NO-USD/book", 404, `{"message":"no such product`},
		{"/products/ABC-USD/nothing", 404, `{"message":"not found`},
		{"/time", 200, `{"iso":"20`},
		{"/", 404, `{"message":"not found`},
		{"/v1/anything", 200, `inner 0`},
		{"/metrics", 200, `inner 0`},
		{"/metric", 404, `{"message":"not found`},
	} {
		status, body, _ := r.get(test.path)
		if status != test.status || !strings.Contains(body, test.want) {
			t.Errorf("%s: %d %s\nwant %d %s", test.path, status, body, test.status, test.want)
		}
		if status == 200 && !IsInner([]byte(test.path)) && !json.Valid([]byte(body)) {
			t.Errorf("%s: not JSON: %s", test.path, body)
		}
	}
	if _, _, header := r.get("/products/ABC-USD/trades"); header.Get("cb-before") != "1" || header.Get("cb-after") != "1" {
		t.Errorf("pages: %v", header)
	}
	// An answer must include all commands that were committed before the request.
	for i := range int64(50) {
		v.order(book.Buy, 1, 900+i)
		r.news()
		if _, body, _ := r.get("/products/ABC-USD/book?level=3"); !strings.Contains(body, fmt.Sprintf(`"9.%02d"`, i)) {
			t.Fatalf("order %d is not in %s", i, body)
		}
	}
	v.trade(4 * sliceMessages)
	r.news()
	want := fmt.Sprintf(`{"sequence":%d,`, v.lastSequence())
	if _, body, _ := r.get("/products/ABC-USD/book"); !strings.HasPrefix(body, want) {
		t.Errorf("many slices behind: %.60s, want %s", body, want)
	}
	response, err := http.Post("http://"+r.address+"/products", "text/plain", nil)
	if err != nil || response.StatusCode != http.StatusMethodNotAllowed {
		t.Errorf("POST: %v, %v", response, err)
	}
}
