// Package acceptor accepts the TCP connections that peers open to a transport.
package acceptor

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"
)

// Run calls serve for each connection in a new goroutine, and closes the connection when serve
// returns. When the listener is closed, Run closes all connections, and returns when all calls of
// serve have returned.
//
// The argument limit is the maximum number of connections that are served at once. Run closes any
// further connection immediately. The argument pause is how long Run sleeps after an error from
// Accept.
func Run(l net.Listener, limit int, pause time.Duration, serve func(net.Conn)) {
	var serving sync.WaitGroup
	defer serving.Wait()
	listening, end := context.WithCancel(context.Background())
	defer end()
	for places := make(chan struct{}, limit); ; {
		conn, err := l.Accept()
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil: // most likely, the process has run out of descriptors
			time.Sleep(pause)
		case len(places) == limit:
			conn.Close()
		default:
			places <- struct{}{}
			serving.Go(func() {
				stop := context.AfterFunc(listening, func() { conn.Close() })
				serve(conn)
				stop()
				conn.Close()
				<-places
			})
		}
	}
}
