package handshake

import (
	"crypto/tls"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

func TestHandshakesGetMoreTimeWhileAllReplicasAreLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p Patience
		waited := func() time.Duration {
			near, far := net.Pipe()
			defer far.Close()
			began := time.Now()
			if _, err := p.ShakeHands(t.Context(), near, "replica:1", new(tls.Config)); err == nil {
				t.Fatal("a silent replica has completed a handshake")
			}
			return time.Since(began)
		}
		for round, seconds := range []time.Duration{2, 4, 8, 16, 30, 30} {
			if first, second := waited(), waited(); first != seconds*time.Second || second != first {
				t.Errorf("round %d: two replicas got %v and %v", round+1, first, second)
			}
			p.NextRound()
		}
		waited()
		p.answered = true
		p.NextRound()
		if got := waited(); got != Short {
			t.Errorf("after another replica has answered, a frozen one got %v", got)
		}
	})
}
