package replica

import (
	"crypto/tls"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
)

// secureMember starts a member with TLS that answers every request with its Standing. It calls
// before with the number of each handshake, and returns the configuration of a tool.
func secureMember(t *testing.T, before func(number int32)) *Config {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, `{"id": 1, "running": true}`)
	}))
	var handshakes atomic.Int32
	server.TLS = &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		before(handshakes.Add(1))
		return nil, nil
	}}
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(server.Close)
	return &Config{ID: 1, Dir: t.TempDir(), Members: []Member{{ID: 1, State: server.URL}},
		StateTLS: server.Client().Transport.(*http.Transport).TLSClientConfig}
}

// A request that times out on a busy host loses its connection, so the test may need more rounds.
func TestFiveSurveysMakeOneHandshake(t *testing.T) {
	var handshakes atomic.Int32
	for range 20 {
		cfg := secureMember(t, handshakes.Store)
		answered := 0
		for range 5 {
			if Survey(t.Context(), cfg)[0].Running {
				answered++
			}
		}
		if answered == 5 && handshakes.Load() == 1 {
			return
		}
	}
	t.Errorf("five surveys have made %d handshakes", handshakes.Load())
}

// The member completes only the first handshake, and only after its survey has ended.
func TestAHandshakeThatOutlivesItsRequestServesTheNext(t *testing.T) {
	for range 5 { // on a busy host, the next request may be late too
		surveyed := make(chan struct{})
		cfg := secureMember(t, func(number int32) {
			<-surveyed
			if number > 1 {
				<-t.Context().Done()
			}
		})
		frozen := Survey(t.Context(), cfg)[0]
		close(surveyed)
		if !frozen.Late || frozen.Running {
			t.Fatalf("a frozen member: %+v", frozen)
		}
		if Survey(t.Context(), cfg)[0].Running {
			return
		}
	}
	t.Error("the late handshake has served no request")
}
