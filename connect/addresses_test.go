package connect

import (
	"context"
	"crypto/tls"
	"io"
	"log"
	"net"
	"net/http/httptest"
	"slices"
	"testing"
	"time"
)

func ignore(string, error) {}

func TestAClientLeavesItsReplicaOnlyAfterABrokenConnection(t *testing.T) {
	var addresses, visited []string
	for range 2 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		addresses = append(addresses, l.Addr().String())
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	keepConnected(ctx, addresses, nil, ignore, func(_ context.Context, c net.Conn, address string) outcome {
		c.Close()
		visited = append(visited, address)
		if len(visited) == 4 {
			cancel()
		}
		return outcome{letIn: true, broke: len(visited) == 2}
	})
	if want := []string{addresses[0], addresses[0], addresses[1], addresses[1]}; !slices.Equal(visited, want) {
		t.Errorf("visited %v, not %v", visited, want)
	}
}

func TestAClientReachesAReplicaWhoseHandshakesAreAllLate(t *testing.T) {
	server := httptest.NewUnstartedServer(nil)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.TLS = &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		time.Sleep(dialTimeout + dialTimeout/5)
		return nil, nil
	}}
	server.StartTLS()
	defer server.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	reached := false
	keepConnected(ctx, []string{server.Listener.Addr().String()}, &tls.Config{InsecureSkipVerify: true}, ignore,
		func(_ context.Context, c net.Conn, _ string) outcome {
			c.Close()
			reached = true
			cancel()
			return outcome{letIn: true}
		})
	if !reached {
		t.Error("each handshake was given up")
	}
}
