package ports

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"
	"time"

	"exchange/internal/gateway/admission"
	"exchange/internal/marketdata/web"
	"exchange/internal/proxied"

	"github.com/rs/zerolog"
	"github.com/valyala/fasthttp"
)

// The test builds a port like http_tls behind a load balancer. Clients that stall in the handshake,
// or that stay connected after a refusal, must not lock a firm out. That holds whether they come
// from one address or from many.
func TestIdleClientsGiveWayOverTLSBehindAProxy(t *testing.T) {
	const most = 8
	certified := httptest.NewTLSServer(nil)
	certified.Close()
	for _, addresses := range []int{1, 200} {
		plain, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		behind := proxied.Listen(plain, []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}, func(netip.Addr, error) {})
		door := admission.NewListener(behind, admission.New(admission.Limits{}), func() time.Duration { return 0 }, nil)
		port := web.OpenPort(tls.NewListener(door, certified.TLS), func(c *fasthttp.RequestCtx) {
			if c.QueryArgs().Has("right") {
				web.Identify(c, "FIRM")
			} else {
				c.SetStatusCode(http.StatusUnauthorized)
			}
		}, 0, zerolog.Nop())
		port.Bound(most, most)
		go port.Serve()
		defer port.Close()

		clients := 0
		connect := func() net.Conn { // the TLS handshake happens with the first request
			conn, err := net.Dial("tcp", plain.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { conn.Close() })
			clients++
			fmt.Fprintf(conn, "PROXY TCP4 192.0.2.%d 127.0.0.1 1 443\r\n", 1+clients%addresses)
			return tls.Client(conn, &tls.Config{InsecureSkipVerify: true})
		}
		ask := func(conn net.Conn, query string) (status int) {
			fmt.Fprintf(conn, "GET /orders%s HTTP/1.1\r\nHost: here\r\n\r\n", query)
			a, err := http.ReadResponse(bufio.NewReader(conn), nil)
			if err != nil {
				return 0
			}
			return a.StatusCode
		}
		early := connect()
		ask(early, "?right")
		for i := range 3 * most {
			connect()
			if ask(connect(), "") != http.StatusUnauthorized {
				t.Fatalf("%d addresses: client %d gets no answer", addresses, i)
			}
		}
		if before, after := ask(early, "?right"), ask(connect(), "?right"); before != http.StatusOK || after != http.StatusOK {
			t.Errorf("%d addresses: the firm's old connection gets %d, and a new one %d", addresses, before, after)
		}
	}
}
