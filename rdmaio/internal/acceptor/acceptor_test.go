package acceptor

import (
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"exchange/rdmaio"
)

// The first connection is a member's, and all others are strangers that stay silent.
func TestLimitAndEnd(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	const limit = 3
	var begun, ended atomic.Int32
	returned := make(chan struct{})
	go func() {
		defer close(returned)
		Run(l, limit, time.Millisecond, func(conn net.Conn, welcomed func(rdmaio.NodeID)) {
			if begun.Add(1) == 1 {
				welcomed(1)
			}
			_, _ = conn.Write([]byte{1})
			_, _ = io.Copy(conn, conn)
			ended.Add(1)
		})
	}()
	var conns [2 * limit]net.Conn
	for i := range conns {
		conns[i], err = net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer conns[i].Close()
		if _, err := conns[i].Read(make([]byte, 1)); err != nil {
			t.Fatalf("connection %d is kept out: %v", i+1, err)
		}
	}
	for i, conn := range conns {
		_, _ = conn.Write([]byte{1})
		_, err := conn.Read(make([]byte, 1))
		if stays := i == 0 || i > len(conns)-limit; (err == nil) != stays {
			t.Errorf("connection %d with a limit of %d: %v", i+1, limit, err)
		}
	}
	l.Close()
	<-returned
	if ended.Load() != begun.Load() {
		t.Fatalf("Run returned when %d of %d connections had ended", ended.Load(), begun.Load())
	}
}
