package httpapi

import (
	"context"
	"net"
	"testing"
	"time"

	"exchange/internal/replicaapi"
	"exchange/internal/tcpstate"
	"exchange/internal/wait"

	"github.com/valyala/fasthttp"
)

// A halt waits in the socket of a frozen leader, and its client gives up. The leader must not
// execute the halt when it continues.
func TestAnActionThatWasGivenUpIsNotExecuted(t *testing.T) {
	for name, giveUp := range map[string]func(address string, accepted <-chan struct{}){
		"by a replica or a command": func(address string, accepted <-chan struct{}) {
			ctx, cancel := context.WithCancel(t.Context())
			go func() {
				<-accepted
				cancel()
			}()
			_, _ = replicaapi.NewClient(replicaapi.Options{}).DoOnce(ctx, "POST", address, "/v1/halt", "", time.Hour)
		},
		"by another client": func(address string, _ <-chan struct{}) {
			if conn, err := net.Dial("tcp", address); err == nil {
				_, _ = conn.Write([]byte("POST /v1/halt HTTP/1.1\r\n\r\n"))
				conn.Close()
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
			accepted := make(chan struct{})
			go giveUp(l.Addr().String(), accepted)
			conn, err := l.Accept()
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			close(accepted)
			wait.Until(t.Context(), func() bool {
				s := tcpstate.Of(conn)
				return s.Reset || s.Closed && s.Age > 100*time.Millisecond
			})
			h, served := backOffice()
			c := new(fasthttp.RequestCtx)
			c.Init2(conn, nil, false)
			asked("POST", "/v1/halt?operator=ann", "localhost", "127.0.0.1").Request.CopyTo(&c.Request)
			h.handle(c)
			if *served != nil || c.Response.StatusCode() != fasthttp.StatusServiceUnavailable {
				t.Errorf("executed with %v; the answer is %d", *served, c.Response.StatusCode())
			}
		})
	}
}
