package acceptor

import (
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"
)

func TestLimitAndEnd(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	const limit = 2
	var ended atomic.Int32
	returned := make(chan struct{})
	go func() {
		defer close(returned)
		Run(l, limit, time.Millisecond, func(conn net.Conn) {
			_, _ = conn.Write([]byte{1})
			_, _ = io.Copy(io.Discard, conn)
			ended.Add(1)
		})
	}()
	for i := range limit + 1 {
		conn, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		if _, err := conn.Read(make([]byte, 1)); (err == nil) != (i < limit) {
			t.Fatalf("connection %d with a limit of %d: %v", i+1, limit, err)
		}
	}
	l.Close()
	<-returned
	if ended.Load() != limit {
		t.Fatalf("Run returned when %d of %d connections had ended", ended.Load(), limit)
	}
}
