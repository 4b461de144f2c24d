package web

import (
	"bufio"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"exchange/internal/tcpstate"
	"exchange/internal/wait"

	"github.com/valyala/fasthttp"
)

// An order waits in the socket of a frozen replica, and its client closes the connection. The
// replica must not enter the order when it continues.
func TestAnOrderThatWasGivenUpIsNotEntered(t *testing.T) {
	r := newReplica(t)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	const order = `{"product_id":"ABC-USD","side":"buy","price":"10","size":"1"}`
	q, _ := http.NewRequest("POST", r.url+"/orders", strings.NewReader(order))
	q.Header = r.ann.Headers(now, "POST", "/orders", order)
	if err := q.Write(client); err != nil {
		t.Fatal(err)
	}
	_ = client.(*net.TCPConn).CloseWrite() // unlike Close, this lets the test read the answer
	conn, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	wait.Until(t.Context(), func() bool { return tcpstate.Of(conn).Age > 100*time.Millisecond })
	_ = fasthttp.ServeConn(conn, func(c *fasthttp.RequestCtx) { r.g.Handle(c) })
	answer, err := http.ReadResponse(bufio.NewReader(client), q)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusServiceUnavailable || r.m.Resting() != 0 {
		t.Errorf("the answer is %s, and %d orders rest", answer.Status, r.m.Resting())
	}
}
