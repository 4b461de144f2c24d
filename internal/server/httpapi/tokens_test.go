package httpapi

import (
	"strings"
	"testing"

	"exchange/internal/admin"
	"exchange/internal/config"
)

// A program on a member's host may monitor the replica, but needs a token for everything else.
func TestAnAddressGivesNoRightToAdminister(t *testing.T) {
	h := startingServer()
	h.r.Config.Members = h.r.Config.Members[:1] // No other member is asked for its token.
	h.r.Config.TestMarket = true
	ask := func(method, path, token string) (int, string) {
		c := asked(method, path, "127.0.0.1", "127.0.0.1")
		c.Request.Header.Set(config.TokenHeader, token)
		h.handle(c)
		return c.Response.StatusCode(), string(c.Response.Body())
	}
	for _, token := range []string{"", "wrong"} {
		for _, request := range []string{"POST /v1/deposit", "POST /v1/switchover", "GET /v1/export",
			"GET /v1/state", "GET /v1/log", "GET /v1/status?full=1", "GET /v1/state/members?found"} {
			method, path, _ := strings.Cut(request, " ")
			status, body := ask(method, path, token)
			if status != 403 || !strings.Contains(body, "--operator") {
				t.Errorf("%s with the token %q: %d %.80s", request, token, status, body)
			}
		}
	}
	for _, path := range []string{"/metrics", admin.OpenAPIPath} {
		if status, body := ask("GET", path, ""); status != 200 {
			t.Errorf("%s: %d %.80s", path, status, body)
		}
	}
}
