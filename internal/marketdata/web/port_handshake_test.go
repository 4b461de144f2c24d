package web

import (
	"crypto/tls"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"exchange/internal/handshake"
)

func TestAHandshakeGetsMoreTimeThanARequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		defer far.Close()
		for conn, want := range map[net.Conn]time.Duration{near: httpReadTimeout, tls.Server(near, nil): handshake.Limit} {
			began := time.Now()
			if _, err := (&portConn{Conn: conn}).begin(); err == nil || time.Since(began) != want {
				t.Errorf("a silent %T: %v after %v, want %v", conn, err, time.Since(began), want)
			}
		}
	})
}
