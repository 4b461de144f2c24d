package bridge

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"exchange/internal/config"
	"exchange/internal/records"
)

func TestEachRequestHasTheNewestToken(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		http.Error(w, "token="+q.Header.Get(config.TokenHeader), http.StatusForbidden)
	}))
	defer server.Close()
	stored := ""
	s := newSource(&Options{Token: func() string { return stored }}, nil)
	for _, c := range []struct{ stored, sent string }{{"", ""}, {"a", "a"}, {"", "a"}, {"b", "b"}} {
		stored = c.stored
		err := s.get(t.Context(), server.Listener.Addr().String(), records.Request{}, nil)
		if err == nil || err.Error() != "token="+c.sent {
			t.Errorf("with %q in the file: got %v, want %q", c.stored, err, c.sent)
		}
	}
}
