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

// tries counts conversations until there are enough, or the time is over. letIn tells how each
// one ends.
func tries(t *testing.T, patience time.Duration, enough int, letIn func(try int) bool) (n int) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	keepConnected(ctx, []string{l.Addr().String()}, nil, nil, func(_ context.Context, c net.Conn, _ string) (bool, bool) {
		c.Close()
		n++
		if n == enough {
			cancel()
		}
		return letIn(n), true
	})
	return n
}

func TestAWrongPasswordIsTriedSeldom(t *testing.T) {
	if n := tries(t, 500*time.Millisecond, 20, func(int) bool { return false }); n > 2 {
		t.Errorf("a client that was never let in tried %d times in half a second", n)
	}
	// with the pauses after refused logons these would take more than a minute
	if n := tries(t, time.Minute, 30, func(try int) bool { return try == 1 }); n != 30 {
		t.Errorf("a client that has lost its leader tried %d times", n)
	}
}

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
	keepConnected(ctx, addresses, nil, nil, func(_ context.Context, c net.Conn, address string) (letIn, broke bool) {
		c.Close()
		visited = append(visited, address)
		if len(visited) == 4 {
			cancel()
		}
		return true, len(visited) == 2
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
	keepConnected(ctx, []string{server.Listener.Addr().String()}, &tls.Config{InsecureSkipVerify: true}, nil,
		func(_ context.Context, c net.Conn, _ string) (letIn, broke bool) {
			c.Close()
			reached = true
			cancel()
			return true, false
		})
	if !reached {
		t.Error("each handshake was given up")
	}
}
