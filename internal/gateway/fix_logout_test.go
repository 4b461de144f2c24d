package gateway

import (
	"fmt"
	"net"
	"testing"
)

// A proxy reads all that the exchange sends, and closes in order, although its client has crashed.
func TestFIXCloseAfterTheLogoutConfirmsNothing(t *testing.T) {
	t.Parallel()
	v := openVenue(t, nil, func(c *Config) { c.FIXSessions[0].MayReset = true })
	c := v.call("CLIENT1", nil)
	c.send("A", fixLogon)
	c.send("D", "11=a|55=ABC|54=1|40=2|44=10.00|38=10|59=3|60=<now>|")
	for _, field := range []string{"35=A", "150=0", "150=4"} {
		c.expect(field)
	}
	c.send("5", "")
	for _, field := range []string{"35=1", "35=2", "35=5"} {
		c.expect(field)
	}
	c.conn.Close()

	c = v.call("CLIENT1", nil)
	c.send("A", fixLogon+"141=Y|")
	c.send("1", "112=next|")
	c.expect("35=A")
	c.expect("150=4", "97=Y")
}

// queuingEngine treats its socket as QuickFIX/J does. One goroutine reads all input into a queue,
// and closes the socket when the input ends. The application takes messages from the queue, and
// what it has not taken when the engine stops is lost.
type queuingEngine struct {
	*fixCaller
	closed chan struct{}
}

func queueInput(t *testing.T, c *fixCaller) *queuingEngine {
	socket := c.conn
	application, feed := net.Pipe()
	t.Cleanup(func() { application.Close() })
	c.conn = queuedConn{Conn: application, socket: socket}
	e := &queuingEngine{fixCaller: c, closed: make(chan struct{})}
	queue := make(chan []byte, 1024)
	go func() {
		defer close(e.closed)
		defer close(queue)
		defer socket.Close()
		for {
			b := make([]byte, 4096)
			n, err := socket.Read(b)
			if err != nil {
				return
			}
			queue <- b[:n]
		}
	}()
	go func() {
		for b := range queue {
			_, _ = feed.Write(b)
		}
	}()
	return e
}

// queuedConn reads from the queue of a queuingEngine, and writes to its socket.
type queuedConn struct {
	net.Conn
	socket net.Conn
}

func (c queuedConn) Write(b []byte) (int, error) { return c.socket.Write(b) }

// An engine that is stopped while it is busy has nothing unread in its socket. It closes only
// because the exchange has ended the connection, so that close must confirm nothing.
func TestFIXCloseThatTheExchangeProvokedConfirmsNothing(t *testing.T) {
	t.Parallel()
	const orders = 20
	v := openVenue(t, nil, func(c *Config) { c.FIXSessions[0].MayReset = true })
	e := queueInput(t, v.call("CLIENT1", nil))
	e.send("A", fixLogon)
	e.expect("35=A")
	for k := range orders {
		e.send("D", fmt.Sprintf("11=o%d|55=ABC|54=1|40=2|44=10.00|38=10|59=3|60=<now>|", k))
	}
	e.expect("150=0", "11=o0")
	e.expect("150=4", "11=o0")
	e.send("5", "")
	<-e.closed

	c := v.call("CLIENT1", nil)
	c.send("A", fixLogon+"141=Y|")
	c.send("1", "112=next|")
	c.expect("35=A")
	for k := range orders {
		c.expect("150=4", "97=Y", fmt.Sprint("11=o", k))
	}
}
