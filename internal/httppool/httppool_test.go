package httppool

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"

	"exchange/internal/names"
)

func TestAConnectionServesUntilSomethingChanges(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		io.WriteString(w, q.RemoteAddr)
	}))
	defer server.Close()
	a, b := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")
	found := []netip.Addr{a, b}
	lookup = func(context.Context, string) ([]netip.Addr, error) { return found, nil }
	defer func() { lookup = names.Lookup }()
	connection := func() string {
		answer, err := (&http.Client{Transport: Transport{}}).Get(server.URL)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		from, _ := io.ReadAll(answer.Body)
		return string(from)
	}
	for _, c := range []struct {
		name   string
		change func()
		kept   bool
	}{
		{"no change", func() {}, true},
		{"another order of the addresses", func() { found = []netip.Addr{b, a} }, true},
		{"another address", func() { found = []netip.Addr{b} }, false},
		{"Renew", Renew, false},
	} {
		before := connection()
		c.change()
		if after := connection(); (after == before) != c.kept {
			t.Errorf("%s: the connection %s is followed by %s", c.name, before, after)
		}
	}
}
