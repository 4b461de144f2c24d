// Package acceptor accepts the TCP connections that peers open to a transport.
package acceptor

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"exchange/internal/connlimit"
	"exchange/rdmaio"
)

// Run calls serve for each connection in a new goroutine, and closes the connection when serve
// returns. When the listener is closed, Run closes all connections, and returns when all calls of
// serve have returned.
//
// The argument limit is the maximum number of connections that are served at once. A further
// connection replaces one that has not shown yet that it is a member's, so silent strangers cannot
// keep a member out, however long a handshake may take. serve calls welcomed when it has accepted a
// member. The argument pause is how long Run sleeps after an error from Accept.
func Run(l net.Listener, limit int, pause time.Duration, serve func(conn net.Conn, welcomed func(rdmaio.NodeID))) {
	var serving sync.WaitGroup
	defer serving.Wait()
	listening, end := context.WithCancel(context.Background())
	defer end()
	for places := (&connlimit.Table{Most: limit}); ; {
		conn, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // most likely, the process has run out of descriptors
			time.Sleep(pause)
			continue
		}
		hangUp := func() { conn.Close() }
		from, _ := netip.ParseAddrPort(conn.RemoteAddr().String())
		place := places.Enter(from.Addr(), hangUp)
		serving.Go(func() {
			stop := context.AfterFunc(listening, hangUp)
			serve(conn, func(member rdmaio.NodeID) { place.Identify(fmt.Sprint(member)) })
			stop()
			hangUp()
			place.Leave()
		})
	}
}
