package client

import (
	"crypto/tls"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"exchange/internal/handshake"
)

func TestHandshakesGetMoreTimeWhileAllReplicasAreLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p tlsPatience
		waited := func() time.Duration {
			near, far := net.Pipe()
			defer far.Close()
			began := time.Now()
			if _, err := p.shakeHands(t.Context(), near, "replica:1", new(tls.Config)); err == nil {
				t.Fatal("a silent replica has completed a handshake")
			}
			return time.Since(began)
		}
		for round, seconds := range []time.Duration{2, 4, 8, 16, 30, 30} {
			if first, second := waited(), waited(); first != seconds*time.Second || second != first {
				t.Errorf("round %d: two replicas got %v and %v", round+1, first, second)
			}
			p.nextRound()
		}
		waited()
		p.answered = true
		p.nextRound()
		if got := waited(); got != handshake.Short {
			t.Errorf("after another replica has answered, a frozen one got %v", got)
		}
	})
}
