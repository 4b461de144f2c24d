package gateway

import (
	"crypto/tls"
	"fmt"
	"math/rand/v2"
	"net"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"

	"exchange/internal/gateway/eventloop"
	"exchange/internal/logon"
)

// onAllPaths runs a test on both kinds of machine, without and with TLS. connect logs on CLIENT1,
// whose bytes go through wrap. Its socket has small buffers.
func onAllPaths(t *testing.T, test func(t *testing.T, v *venue, connect func(wrap func(net.Conn) net.Conn) *fixCaller)) {
	dir := t.TempDir()
	certificates(t, dir, "client-one")
	onBothMachines(t, func(t *testing.T) {
		for port, name := range []string{"plain", "TLS"} {
			t.Run(name, func(t *testing.T) {
				v := openVenue(t, nil, func(c *Config) {
					c.FIXTLS, c.Gateway.WriteTimeout = "127.0.0.1:0", logon.Duration(time.Hour)
					c.Gateway.TLSCertificate, c.Gateway.TLSKey = filepath.Join(dir, "venue.pem"), filepath.Join(dir, "venue.key")
				})
				test(t, v, func(wrap func(net.Conn) net.Conn) *fixCaller {
					v.narrow(v.e.fix.ports[port])
					// before it connects: a window once offered is not taken back
					small := net.Dialer{Control: func(_, _ string, raw syscall.RawConn) error {
						return setBuffer(raw, syscall.SO_RCVBUF, 16<<10)
					}}
					socket, err := small.Dial("tcp", v.e.fix.ports[port].Addr().String())
					if err != nil {
						t.Fatal(err)
					}
					t.Cleanup(func() { socket.Close() })
					c := &fixCaller{t: t, conn: wrap(socket), sender: "CLIENT1", seq: 1}
					if name == "TLS" {
						c.conn = tls.Client(c.conn, &tls.Config{InsecureSkipVerify: true})
					}
					c.send("A", fixLogon)
					c.expect("35=A", "34=1")
					return c
				})
			})
		}
	})
}

func asItIs(c net.Conn) net.Conn { return c }

func numberedOrder(n int) string {
	return fmt.Sprintf("11=O%d|21=1|55=ABC|54=1|60=<now>|38=10|40=2|44=99.00|", n)
}

// A client reads nothing until far more waits for it than its socket takes. Others are served
// meanwhile, and nothing is lost, doubled or torn.
func TestSlowReaderHoldsNobodyUp(t *testing.T) {
	onAllPaths(t, func(t *testing.T, v *venue, connect func(func(net.Conn) net.Conn) *fixCaller) {
		const orders = 3000
		c := connect(asItIs)
		for n := range orders {
			c.send("D", numberedOrder(n))
		}
		await(t, "all orders are answered", func() bool { return v.sent(1) == orders+1 })
		other := v.logon("CLIENT2")
		other.send("D", numberedOrder(0))
		other.expect("35=8", "39=0")
		for n := range orders {
			c.expect("35=8", fmt.Sprintf("34=%d", 2+n), fmt.Sprintf("11=O%d", n), "39=0")
		}
		c.send("1", "112=all|")
		c.expect("35=0", "112=all")
	})
}

// In whatever pieces messages and TLS records come, each order is entered once and in order.
func TestOrdersComeInPieces(t *testing.T) {
	onAllPaths(t, func(t *testing.T, v *venue, connect func(func(net.Conn) net.Conn) *fixCaller) {
		const orders = 1000
		c := connect(func(c net.Conn) net.Conn { return &pieces{Conn: c, r: rand.New(rand.NewPCG(1, 1))} })
		for n := range orders {
			c.send("D", numberedOrder(n))
		}
		for n := range orders {
			c.expect("35=8", fmt.Sprintf("34=%d", 2+n), fmt.Sprintf("11=O%d", n), "39=0")
		}
	})
}

// Orders that arrive together with the end of the connection are entered, and the end is noticed.
func TestOrdersBeforeTheEndCount(t *testing.T) {
	onAllPaths(t, func(t *testing.T, v *venue, connect func(func(net.Conn) net.Conn) *fixCaller) {
		var socket *net.TCPConn
		c := connect(func(c net.Conn) net.Conn {
			socket = c.(*net.TCPConn)
			return c
		})
		v.e.loops.Holder(1).Visit(func(eventloop.Adapter) {
			for n := range 10 {
				c.send("D", numberedOrder(n))
			}
			if err := socket.CloseWrite(); err != nil {
				t.Error(err)
			}
		})
		v.gone(1)
		if n := v.orders(1); n != 10 {
			t.Errorf("%d of 10 orders rest", n)
		}
	})
}

// A connection has no goroutine of its own on Linux, and the two of the poller elsewhere.
func TestConnectionsCostNoGoroutines(t *testing.T) {
	const connections = 200
	each := map[bool]int{true: 0, false: 2}[runtime.GOOS == "linux"]
	onBothMachines(t, func(t *testing.T) {
		v := openVenue(t, nil, func(c *Config) { c.Gateway.LogonTimeout = logon.Duration(time.Hour) })
		before := runtime.NumGoroutine()
		for range connections {
			v.call("CLIENT1", nil)
		}
		await(t, "all are connected, without goroutines", func() bool {
			n, _ := v.e.Connections()
			return n == connections && runtime.NumGoroutine() < before+each*connections+connections/10
		})
	})
}

// pieces is a connection whose writes are cut by chance, with pauses.
type pieces struct {
	net.Conn
	r *rand.Rand
}

func (p *pieces) Write(b []byte) (int, error) {
	for rest := b; len(rest) > 0; {
		n := len(rest)
		switch p.r.IntN(8) {
		case 0, 1, 2:
			n = 1 + p.r.IntN(n)
		case 3:
			time.Sleep(time.Duration(p.r.IntN(100)) * time.Microsecond)
		}
		if _, err := p.Conn.Write(rest[:n]); err != nil {
			return 0, err
		}
		rest = rest[n:]
	}
	return len(b), nil
}
