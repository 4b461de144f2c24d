package drill

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/logon"
	"exchange/internal/ringlink"
	"exchange/internal/wait"
	"exchange/ouch/soupbin"
	"exchange/ring"
)

// badKinds are the kinds of bad clients. Each acts until its time is over; all of them come from
// this host, so they are about as many as one address may have.
var badKinds = []struct {
	name string
	act  func(ctx context.Context, s *badScene)
}{
	{"books that are not read", unreadBooks},
	{"a feed that is not read", unreadFeed},
	{"questions about the whole state", wholeState},
	{"connections that say nothing", silentConnections},
	{"connections again and again", reconnects},
	{"wrong passwords", wrongPasswords},
	{"garbage", garbage},
	{"snapshots again and again", snapshots},
	{"an account that reads no reports", unreadReports},
	{"a firm with the costliest orders", costlyOrders},
	{"rings full of rubbish", rubbishInRings},
	unreadRingsKind: {"rings that are not read", unreadRings},
	{"ring clients that die", dyingRings},
	resetsKind: {"a firm that resets all the time", resetsAgain},
}

// BadKinds is how many kinds there are.
var BadKinds = len(badKinds)

const (
	// badPause is between two tries of the same bad client, so that it takes its own time and not
	// the processor's.
	badPause    = 5 * time.Millisecond
	badPatience = time.Second
)

// each uses one new connection after another to each address, in so many goroutines each, until the
// time is over.
func each(ctx context.Context, addresses []string, workers int, use func(net.Conn)) {
	var all sync.WaitGroup
	for _, a := range addresses {
		for range workers {
			all.Go(func() {
				for ctx.Err() == nil {
					if conn := dial(ctx, a); conn != nil {
						use(conn)
						conn.Close()
					}
					wait.Sleep(ctx, badPause)
				}
			})
		}
	}
	all.Wait()
}

// dial gives a connection that ends with the context, nil: there is none.
func dial(ctx context.Context, address string) net.Conn {
	dialing, cancel := context.WithTimeout(ctx, badPatience)
	defer cancel()
	var conn net.Conn
	var err error
	if ringlink.IsPath(address) {
		conn, err = ring.Dial(dialing, address)
	} else {
		conn, err = new(net.Dialer).DialContext(dialing, "tcp", address)
	}
	if err != nil {
		return nil
	}
	context.AfterFunc(ctx, func() { conn.Close() })
	return conn
}

// hold opens connections to each address, sends something, and reads nothing until the time is
// over.
func hold(ctx context.Context, addresses []string, count int, send string) {
	for range count {
		for _, a := range addresses {
			if conn := dial(ctx, a); conn != nil {
				if tcp, ok := conn.(*net.TCPConn); ok {
					_ = tcp.SetReadBuffer(4096)
				}
				_, _ = io.WriteString(conn, send)
			}
		}
	}
	<-ctx.Done()
}

func httpGet(path string) string { return "GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n" }

func unreadBooks(ctx context.Context, s *badScene) {
	hold(ctx, s.file.Addresses(cluster.Replica.HTTPAddress), 60, httpGet("/products/"+cluster.ActiveSymbols[0]+"-USD/book?level=3"))
}

func unreadFeed(ctx context.Context, s *badScene) {
	hold(ctx, s.file.Addresses(cluster.Replica.ITCHAddress), 60, loginPacket("", "", 1))
}

// loginPacket asks for a stream from the number on.
func loginPacket(username, password string, number uint64) string {
	c := soupbin.MakeClient(soupbin.Session{}, number)
	return string(c.Login(nil, username, password, 0))
}

// ask sends a request and reads the whole answer.
func ask(conn net.Conn, request string) {
	_, _ = io.WriteString(conn, request)
	_, _ = io.Copy(io.Discard, conn)
}

func wholeState(ctx context.Context, s *badScene) {
	var all sync.WaitGroup
	for _, path := range []string{"/v1/status?full=1", "/v1/books", "/v1/state"} {
		all.Go(func() {
			each(ctx, s.file.Addresses(cluster.Replica.HTTPAddress), 2, func(conn net.Conn) {
				ask(conn, "GET "+path+" HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
			})
		})
	}
	all.Wait()
}

// ofLeader is the one open port of a kind for orders. Tries at the others would reach no replica,
// and only keep this host's kernel busy.
func (s *badScene) ofLeader(kind func(cluster.Replica) string) []string {
	all := s.file.Addresses(kind)
	return all[:min(len(all), 1)]
}

// ports are all that clients can connect to.
func (s *badScene) ports() []string {
	return slices.Concat(
		s.ofLeader(cluster.Replica.FIXAddress), s.ofLeader(cluster.Replica.OUCHAddress), s.file.Addresses(cluster.Replica.ITCHAddress),
		s.file.Addresses(cluster.Replica.GlimpseAddress), s.file.Addresses(cluster.Replica.HTTPAddress),
		s.ofLeader(cluster.Replica.FIXRingAddress), s.ofLeader(cluster.Replica.OUCHRingAddress),
	)
}

func silentConnections(ctx context.Context, s *badScene) { hold(ctx, s.ports(), 70, "") }

func reconnects(ctx context.Context, s *badScene) { each(ctx, s.ports(), 1, func(net.Conn) {}) }

func garbage(ctx context.Context, s *badScene) {
	each(ctx, s.ports(), 1, func(conn net.Conn) {
		b := make([]byte, 4096)
		for i := 0; i < len(b); i += 8 {
			binary.LittleEndian.PutUint64(b[i:], rand.Uint64())
		}
		_, _ = conn.Write(b)
		_ = conn.SetReadDeadline(time.Now().Add(badPause))
		_, _ = conn.Read(b)
	})
}

// guessed is the session whose password bad clients try to find.
const guessed = "CLIENT1"

// guessedMarket is the sample market, in which a guess costs as much as at a venue.
func guessedMarket(c *config.Config) {
	cluster.SampleMarket(c)
	for i := range c.FIXSessions {
		if s := &c.FIXSessions[i]; s.Sender == guessed {
			s.PasswordHash = logon.HashPassword(s.Password, logon.DefaultHashCost)
		}
	}
}

func wrongPasswords(ctx context.Context, s *badScene) {
	logon := func(sender string) string {
		body := fmt.Sprintf("35=A\x0134=1\x0149=%s\x0152=%s\x0156=%s\x0198=0\x01108=30\x01553=%s\x01554=wrong%d\x01", sender,
			time.Now().UTC().Format("20060102-15:04:05.000"), cluster.Target, sender, rand.Uint32())
		message := fmt.Sprintf("8=FIX.4.4\x019=%d\x01%s", len(body), body)
		sum := byte(0)
		for _, b := range []byte(message) {
			sum += b
		}
		return fmt.Sprintf("%s10=%03d\x01", message, sum)
	}
	var all sync.WaitGroup
	all.Go(func() {
		each(ctx, s.ofLeader(cluster.Replica.FIXAddress), 12, func(conn net.Conn) { ask(conn, logon(guessed)) })
	})
	each(ctx, s.ofLeader(cluster.Replica.OUCHAddress), 12, func(conn net.Conn) { ask(conn, loginPacket("OUCH1", "wrong", 1)) })
	all.Wait()
}

func snapshots(ctx context.Context, s *badScene) {
	each(ctx, s.file.Addresses(cluster.Replica.GlimpseAddress), 4, func(conn net.Conn) { ask(conn, loginPacket("", "", 1)) })
}

// unreadReports sends orders and reads none of the answers.
func unreadReports(ctx context.Context, s *badScene) {
	conn, err := s.ouch(ctx, s.file.OUCH[cluster.OUCHTraders+1])
	if err != nil {
		return
	}
	context.AfterFunc(ctx, func() { conn.Close() })
	for n := s.sent + 1; ctx.Err() == nil; n += 10 {
		if enterOrders(conn, n, n+9) != nil {
			return
		}
		s.sent = n + 9
		wait.Sleep(ctx, badPause)
	}
}

// ouch logs an account in at the leader.
func (s *badScene) ouch(ctx context.Context, a cluster.Account) (net.Conn, error) {
	d := net.Dialer{Timeout: badPatience}
	conn, err := d.DialContext(ctx, "tcp", s.ofLeader(cluster.Replica.OUCHAddress)[0])
	if err != nil {
		return nil, err
	}
	_, err = io.WriteString(conn, loginPacket(a.Username, a.Password, 0))
	return conn, err
}
