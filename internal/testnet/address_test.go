package testnet

import (
	"net"
	"testing"
)

// An address can be listened on again and again, also while connections to it end.
func TestAddress(t *testing.T) {
	at := Address(t, "127.0.0.1")
	if other := Address(t, "127.0.0.1"); other == at {
		t.Fatalf("%s is given twice", at)
	}
	for range 10 {
		l, err := net.Listen("tcp", at)
		if err != nil {
			t.Fatal(err)
		}
		if second, err := net.Listen("tcp", at); err == nil {
			second.Close()
			t.Error("two listen at one address")
		}
		client, err := net.Dial("tcp", at)
		if err != nil {
			t.Fatal(err)
		}
		server, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		l.Close()
		server.Close()
		client.Close()
		if c, err := net.Dial("tcp", at); err == nil {
			c.Close()
			t.Error("somebody listens where nobody does")
		}
	}
}
