package httpapi

import (
	"testing"

	"exchange/internal/admin"
	"exchange/internal/config"

	"github.com/valyala/fasthttp"
)

// A request with an invalid parameter is refused, and changes nothing.
func TestWhatOperatorsMistype(t *testing.T) {
	h := startingServer()
	for _, path := range []string{"/v1/switchover?to=two", "/v1/switchover?to=-1", "/v1/switchover?to=9", "/v1/switchover?to=257", "/v1/new-day?request_id=a&reset=perhaps",
		"/v1/new-day?request_id=a&reset"} {
		c := asked("POST", path, "localhost", "127.0.0.1")
		h.handle(c)
		if c.Response.StatusCode() != fasthttp.StatusBadRequest {
			t.Errorf("%s: %d %s", path, c.Response.StatusCode(), c.Response.Body())
		}
	}
	for _, test := range []struct{ present, asked, next string }{
		{"DAY0000003", "", "DAY0000004"}, {"DAY0000003", "DAY0000005", "DAY0000005"}, {"DAY0000003", "MONDAY", "MONDAY"}, {"MONDAY", "FRIDAY", "FRIDAY"},
		{"DAY0000003", "DAY0000003", ""}, {"DAY0000003", "DAY0000001", ""}, {"DAY0000003", "DAY3", ""}, {"DAY0000003", "A B", ""}, {"MONDAY", "", ""},
	} {
		if next, err := config.SessionAfter(test.present, test.asked); next != test.next || (err == nil) != (next != "") {
			t.Errorf("after %s, %q: %q, %v", test.present, test.asked, next, err)
		}
	}
}

// On the port "http", a change needs a POST request from a program. A request from a web page, or a
// GET request, must not change anything.
func TestPagesChangeNothing(t *testing.T) {
	h := startingServer()
	ask := func(method, path, origin string) int {
		c := asked(method, path, "localhost", "127.0.0.1")
		if origin != "" {
			c.Request.Header.Set("Origin", origin)
		}
		h.handle(c)
		return c.Response.StatusCode()
	}
	for _, o := range admin.Operations {
		if o.ReadOnly {
			if s := ask("POST", o.Path(), ""); s != fasthttp.StatusMethodNotAllowed {
				t.Errorf("%s: POST is answered %d", o.Name, s)
			}
			continue
		}
		if s := ask("POST", o.Path(), "https://example.com"); s != fasthttp.StatusForbidden {
			t.Errorf("%s: a page's request is answered %d", o.Name, s)
		}
		if s := ask("GET", o.Path(), ""); s != fasthttp.StatusMethodNotAllowed {
			t.Errorf("%s: a question is answered %d", o.Name, s)
		}
	}
}
