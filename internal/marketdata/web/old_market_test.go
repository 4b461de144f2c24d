package web

import (
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"exchange/book"
)

// TestAnOldMarketIsNotShown checks a replica that has lost contact with the majority. Until contact
// returns, it must refuse a request for a book, but still answer /time. Its WebSocket client must
// get an error with the reason.
func TestAnOldMarketIsNotShown(t *testing.T) {
	v := openWebVenue(t)
	v.order(book.Buy, 1, 1000)
	r := v.replica(nil)
	var lost atomic.Bool
	r.feed.mu.Lock()
	r.feed.OutOfDate = func() error {
		if lost.Load() {
			return errors.New("no contact")
		}
		return nil
	}
	r.feed.mu.Unlock()
	c := r.dial()
	c.say(`{"type":"subscribe","product_ids":["ABC-USD"],"channels":["full"]}`)
	c.expect("subscriptions")
	lost.Store(true)
	if status, body, header := r.get("/products/ABC-USD/book"); status != http.StatusServiceUnavailable || !strings.Contains(body, "no contact") || header.Get("Retry-After") == "" {
		t.Errorf("%d %s %v", status, body, header)
	}
	if m := c.expect("error")[0]; m.Message != "the market may be out of date" || !strings.Contains(m.Reason, "no contact") {
		t.Error(m.text)
	}
	if status, _, _ := r.get("/time"); status != http.StatusOK {
		t.Errorf("/time, which is not the market's: %d", status)
	}
	lost.Store(false)
	if status, _, _ := r.get("/products/ABC-USD/book"); status != http.StatusOK {
		t.Errorf("back again: %d", status)
	}
}
