package connect

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
)

func TestAFailedLogonSaysWhy(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		if c, err := l.Accept(); err == nil {
			_ = c.(*net.TCPConn).CloseWrite()
			_, _ = io.Copy(io.Discard, c)
			c.Close()
		}
	}()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_, err = FIX(ctx, Options{Addresses: []string{l.Addr().String()}, Credentials: Credentials{Sender: "A", Target: "B"},
		OnRefused: func(string, error) { cancel() }})
	if !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), l.Addr().String()+": closed without an answer") {
		t.Errorf("the error is: %v", err)
	}
}

func TestWrongOptionsAreRefused(t *testing.T) {
	session := Credentials{Sender: "A", Target: "B"}
	for want, o := range map[string]Options{
		"needs Sender":       {},
		"Addresses is empty": {Credentials: session},
		"only for OUCH":      {Credentials: session, OnText: func(string) {}},
	} {
		if _, err := FIX(t.Context(), o); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	if _, err := OUCH(t.Context(), Options{HeartBtInt: 1}); err == nil || !strings.Contains(err.Error(), "only for FIX") {
		t.Errorf("OUCH with a HeartBtInt: %v", err)
	}
}
