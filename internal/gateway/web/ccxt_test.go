package web

import (
	"bufio"
	"strings"
	"testing"

	"github.com/valyala/fasthttp"
)

func TestCCXTIsRecognizedByItsHeaders(t *testing.T) {
	lines := strings.NewReplacer("|", "\r\n", "KEY", "CB-ACCESS-KEY: k", "SIGN", "CB-ACCESS-SIGN: s",
		"TIME", "CB-ACCESS-TIMESTAMP: 1773066600", "PASS", "CB-ACCESS-PASSPHRASE: p",
		"JSON", "Content-Type: application/json", "BOT", "User-Agent: my-bot/1.0", "GZIP", "Accept-Encoding: gzip, deflate")
	for _, c := range []struct {
		client, headers string
		is, mayBe       bool
	}{
		{"ccxt for Node.js", "BOT|KEY|SIGN|TIME|PASS|JSON|GZIP, br", true, true},
		{"requests, with or without ccxt", "BOT|GZIP|Accept: */*|KEY|SIGN|TIME|PASS|JSON", false, true},
		{"Go, with or without ccxt", "User-Agent: Go-http-client/1.1|KEY|PASS|SIGN|TIME|JSON", false, true},
		{"a browser", "User-Agent: Mozilla/5.0|TIME|KEY|JSON|PASS|SIGN|Origin: https://page.example", false, true},
		{"aiohttp with its own name", "KEY|SIGN|TIME|PASS|JSON|BOT|Accept: */*|GZIP", false, true},
		{"requests", "User-Agent: python-requests/2.32.3|GZIP|KEY|SIGN|TIME|PASS|JSON", false, false},
		{"fetch", "KEY|SIGN|TIME|PASS|JSON|accept: */*|user-agent: node", false, false},
		{"no name", "KEY|SIGN|TIME|PASS|JSON", false, false},
		{"the manual's order", "BOT|KEY|PASS|TIME|SIGN|JSON", false, false},
		{"a time with decimals", "BOT|KEY|SIGN|TIME.5|PASS|JSON|GZIP, br", false, false},
		{"a typed library", "BOT|Accept: application/json|KEY|PASS|SIGN|TIME|JSON", false, false},
		{"no content type", "BOT|KEY|SIGN|TIME|PASS", false, false},
	} {
		var h fasthttp.RequestHeader
		request := lines.Replace("GET /fills HTTP/1.1|Host: localhost|" + c.headers + "||")
		if err := h.Read(bufio.NewReader(strings.NewReader(request))); err != nil {
			t.Fatal(err)
		}
		if is, mayBe := hintsAtCCXT(&h); is != c.is || mayBe != c.mayBe {
			t.Errorf("%s: is ccxt %t, may be ccxt %t; want %t, %t", c.client, is, mayBe, c.is, c.mayBe)
		}
	}
}
