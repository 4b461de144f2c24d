package client

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"exchange/internal/testnet"
	"exchange/marketdata"
	"exchange/marketdata/depth"
	"exchange/marketdata/feed"
	"exchange/marketdata/glimpse"
	"exchange/marketdata/moldudp64"
)

// The tests in this file check that a subscriber recovers by itself and ends up with the correct
// books, even while one of the replicas in its list is down.

// deadTCP is an address on which nothing listens. It stands for a replica that is down.
const deadTCP = "127.0.0.1:1"

// site is one replica with all its market data ports, and a generator of orders. A test can stop
// it, and then begin another session on the same ports.
type site struct {
	t                         *testing.T
	soup, snapshots, requests string
	line                      string
	store                     *feed.Store
	orders                    *orders
	stop, endSession          func()
}

func openSite(t *testing.T) *site {
	return &site{t: t, soup: testnet.Address(t, "127.0.0.1"), snapshots: testnet.Address(t, "127.0.0.1"), requests: "127.0.0.1:0", line: freePort(t)}
}

// begin opens the ports, and serves a new feed session with the given id.
func (s *site) begin(name string) {
	s.t.Helper()
	day := session(s.t, name)
	must := func(err error) {
		s.t.Helper()
		if err != nil {
			s.t.Fatal(err)
		}
	}
	listen := func(address string) net.Listener {
		l, err := listenAgain(address)
		must(err)
		return l
	}
	s.store, s.orders = feed.NewStore(1<<24), newOrders()
	server, err := marketdata.NewServer(s.store, marketdata.ServerConfig{})
	must(err)
	server.SetSession(day)
	go server.Serve(listen(s.soup))
	keeper := glimpse.NewKeeper(s.store, glimpse.KeeperConfig{Fresh: time.Nanosecond})
	snapshots, err := glimpse.NewServer(keeper, glimpse.ServerConfig{Session: day})
	must(err)
	go snapshots.Serve(listen(s.snapshots))
	requests, err := moldudp64.ListenRequests(s.requests, s.store, moldudp64.RequestConfig{Session: day})
	must(err)
	if s.requests == "127.0.0.1:0" {
		s.requests = requests.Addr().String()
	}
	line, err := moldudp64.NewPublisher(s.store, moldudp64.PublisherConfig{Session: day, From: 1, Heartbeat: 20 * time.Millisecond,
		Destinations: []netip.AddrPort{netip.MustParseAddrPort(s.line)}})
	must(err)
	s.endSession = func() {
		server.EndSession()
		line.EndSession()
	}
	s.stop = func() {
		line.Close()
		requests.Close()
		snapshots.Close()
		server.Close()
		keeper.Close()
	}
	s.t.Cleanup(s.stop)
}

func (s *site) publish(messages int) {
	for range messages {
		m := s.orders.next()
		s.store.Append(s.orders.number, m)
	}
	s.store.Publish()
}

// until keeps publishing single messages until the given condition is true. It fails the test after
// a timeout.
func (s *site) until(what string, holds func() bool) {
	s.t.Helper()
	for deadline := time.Now().Add(patience); !holds(); time.Sleep(2 * time.Millisecond) {
		if time.Now().After(deadline) {
			s.t.Fatalf("not in %v: %s", patience, what)
		}
		s.publish(1)
	}
}

// TestAReplicaThatIsCutOffIsLeft checks that the SoupBinTCP client (Soup) leaves its replica for
// one that has newer messages. The first replica sends only heartbeats, the second is down, and the
// third has new messages.
func TestAReplicaThatIsCutOffIsLeft(t *testing.T) {
	t.Parallel()
	cutOff, other := openSite(t), openSite(t)
	cutOff.begin("DAY0001")
	other.begin("DAY0001")
	cutOff.publish(100)
	other.publish(100)
	var at atomic.Uint64
	ctx, cancel := context.WithCancel(context.Background())
	s := &Soup{Addresses: []string{cutOff.soup, deadTCP, other.soup}}
	ended := make(chan error, 1)
	go func() {
		ended <- s.Run(ctx, func(n uint64, _ []byte) error {
			at.Store(n)
			return nil
		})
	}()
	other.until("the stream goes on at the other replica", func() bool { return at.Load() > 150 })
	cancel()
	<-ended
}

// TestAQuietMarketIsNoReasonToLeave checks that a Soup keeps its connection if no replica has new
// messages.
func TestAQuietMarketIsNoReasonToLeave(t *testing.T) {
	if !testnet.Long {
		t.Skip("it takes seconds, and runs with the tag long")
	}
	t.Parallel()
	first, other := openSite(t), openSite(t)
	first.begin("DAY0001")
	other.begin("DAY0001")
	first.publish(10)
	other.publish(10)
	ctx, cancel := context.WithTimeout(context.Background(), 2*witnessFor+staleGrace)
	defer cancel()
	connected := 0
	s := &Soup{Addresses: []string{first.soup, other.soup}, Notice: func(n Notice) {
		if n.Kind == Connected {
			connected++
		}
	}}
	if err := s.Run(ctx, func(uint64, []byte) error { return nil }); !errors.Is(err, context.DeadlineExceeded) || connected != 1 {
		t.Errorf("%d connections, %v", connected, err)
	}
}

// TestOneReplicaDownDoesNotHideWhatTheOthersSay checks that Run returns the error from the live
// replicas, wherever the dead replica is in the list.
func TestOneReplicaDownDoesNotHideWhatTheOthersSay(t *testing.T) {
	t.Parallel()
	r := newReplica(t, marketdata.ServerConfig{Username: "alice", Password: "secret"})
	r.publish(100)
	for _, addresses := range [][]string{{r.address}, {deadTCP, r.address}, {r.address, deadTCP}, {r.address, deadTCP, r.address}} {
		for want, s := range map[error]*Soup{
			ErrRejected:  {Username: "alice", Password: "guess"},
			ErrNotServed: {Username: "alice", Password: "secret", From: 5000, NotServedAfter: time.Millisecond},
		} {
			s.Addresses, s.RetryAfter = addresses, time.Millisecond
			ctx, cancel := context.WithTimeout(context.Background(), patience)
			if err := s.Run(ctx, func(uint64, []byte) error { return nil }); !errors.Is(err, want) {
				t.Errorf("%d addresses: %v, want %v", len(addresses), err, want)
			}
			cancel()
		}
	}
}

// TestASnapshotForAWrongUser checks that Take returns an error if all reachable replicas reject the
// user.
func TestASnapshotForAWrongUser(t *testing.T) {
	t.Parallel()
	keeper := glimpse.NewKeeper(feed.NewStore(0), glimpse.KeeperConfig{})
	defer keeper.Close()
	server, err := glimpse.NewServer(keeper, glimpse.ServerConfig{Session: session(t, "DAY0001"), Username: "alice", Password: "secret"})
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go server.Serve(l)
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	s := &Snapshot{Addresses: []string{deadTCP, l.Addr().String()}, Username: "alice", Password: "guess", RetryAfter: time.Millisecond}
	if _, err := s.Take(ctx); !errors.Is(err, ErrRejected) {
		t.Error(err)
	}
}

// TestANewSessionEndsRun checks that Run returns ErrNewSession when its session has been replaced.
// If the requested session has not begun yet, Run waits for it instead.
func TestANewSessionEndsRun(t *testing.T) {
	t.Parallel()
	s := openSite(t)
	s.begin("DAY0001")
	var at atomic.Uint64
	ended := make(chan error, 2)
	run := func(session string) {
		ended <- (&Soup{Addresses: []string{deadTCP, s.soup}, Session: session}).Run(context.Background(), func(n uint64, _ []byte) error {
			at.Store(n)
			return nil
		})
	}
	go run("")
	s.until("the stream begins", func() bool { return at.Load() > 10 })
	s.stop()
	s.begin("DAY0002")
	if err := <-ended; !errors.Is(err, ErrNewSession) {
		t.Error(err)
	}
	at.Store(0)
	go run("DAY0003")
	s.stop()
	s.begin("DAY0003")
	s.until("the session that was asked for begins", func() bool { return at.Load() > 10 })
}

// TestAMarketGoesOnInTheNextSession stops the replica without an End of Session, and begins the
// next day's session on the same ports. The Market must continue in the new session, although one
// replica in its lists is down.
func TestAMarketGoesOnInTheNextSession(t *testing.T) {
	t.Parallel()
	for _, over := range []string{"SoupBinTCP", "MoldUDP64"} {
		for _, snapshot := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s, snapshot %v", over, snapshot), func(t *testing.T) {
				t.Parallel()
				s := openSite(t)
				s.begin("DAY0001")
				s.publish(100)
				m := &Market{}
				if snapshot {
					m.Snapshot = &Snapshot{Addresses: []string{deadTCP, s.snapshots}}
				}
				if over == "SoupBinTCP" {
					m.Soup = &Soup{Addresses: []string{deadTCP, s.soup}}
				} else {
					m.Mold = &Mold{Lines: []string{s.line}, RequestServers: []string{freePort(t), s.requests}}
				}
				var begun, got atomic.Int32
				var books atomic.Pointer[depth.Builder]
				m.Begun = func(b *depth.Builder, _ uint64) {
					books.Store(b)
					begun.Add(1)
				}
				m.Handle = func(uint64, []byte, *depth.Change) error {
					got.Add(1)
					return nil
				}
				ctx, cancel := context.WithCancel(context.Background())
				ended := make(chan error, 1)
				go func() { ended <- m.Run(ctx) }()
				s.until("messages of the first day", func() bool { return got.Load() > 10 })
				s.stop()
				s.begin("DAY0002")
				first := got.Load()
				s.until("messages of the second day, with books of their own", func() bool { return begun.Load() > 1 && got.Load() > first+10 })
				cancel()
				if err := <-ended; !errors.Is(err, context.Canceled) {
					t.Error(err)
				}
			})
		}
	}
}

// A Market that goes on after the proper end of a session gets each message of both days once.
func TestAMarketWaitsForTheNextDay(t *testing.T) {
	t.Parallel()
	for _, over := range []string{"SoupBinTCP", "MoldUDP64"} {
		t.Run(over, func(t *testing.T) {
			s := openSite(t)
			s.begin("DAY0001")
			m := &Market{Soup: &Soup{Addresses: []string{deadTCP, s.soup}}}
			if over == "MoldUDP64" {
				m = &Market{Mold: &Mold{Lines: []string{s.line}, RequestServers: []string{s.requests}}}
			}
			var days, got atomic.Int32
			m.Ended = func() bool { return days.Add(1) < 2 }
			m.Handle = func(uint64, []byte, *depth.Change) error {
				got.Add(1)
				return nil
			}
			ended := make(chan error, 1)
			go func() { ended <- m.Run(t.Context()) }()
			s.publish(100)
			testnet.Until(t, func() bool { return got.Load() >= 100 }, "no first day")
			s.endSession()
			testnet.Until(t, func() bool { return days.Load() > 0 }, "no end of the first day")
			time.Sleep(100 * time.Millisecond) // the ended session is still served
			s.stop()
			s.begin("DAY0002")
			s.publish(30)
			testnet.Until(t, func() bool { return got.Load() >= 130 }, "no second day")
			s.endSession()
			if err := <-ended; err != nil || got.Load() != 130 {
				t.Errorf("%d messages, %v", got.Load(), err)
			}
		})
	}
}

// TestALineWhoseReplicaIsGone stops the only replica that sends MoldUDP64 datagrams to the client.
// The client must get the remaining messages from another replica's request server.
func TestALineWhoseReplicaIsGone(t *testing.T) {
	if !testnet.Long {
		t.Skip("it takes seconds, and runs with the tag long")
	}
	t.Parallel()
	gone, other := openSite(t), openSite(t)
	gone.begin("DAY0001")
	other.begin("DAY0001")
	gone.publish(100)
	other.publish(100)
	var at atomic.Uint64
	ctx, cancel := context.WithCancel(context.Background())
	m := &Mold{Lines: []string{gone.line}, RequestServers: []string{gone.requests, other.requests}}
	ended := make(chan error, 1)
	go func() {
		ended <- m.Run(ctx, func(n uint64, _ []byte) error {
			at.Store(n)
			return nil
		})
	}()
	gone.until("the line is heard", func() bool { return at.Load() > 100 })
	gone.stop()
	other.until("the stream goes on", func() bool { return at.Load() > 200 && at.Load() > gone.orders.number+1000 })
	cancel()
	<-ended
}

// TestFromNowOnAtAReplicaThatComesBack connects with FromNow while a restarted replica still has an
// empty store. That replica then copies the day's feed from another one. The client must not
// receive those old messages.
func TestFromNowOnAtAReplicaThatComesBack(t *testing.T) {
	t.Parallel()
	back, other := openSite(t), openSite(t)
	back.begin("DAY0001")
	other.begin("DAY0001")
	other.publish(1000)
	var first atomic.Uint64
	connected := make(chan struct{}, 10)
	s := &Soup{Addresses: []string{back.soup, other.soup}, FromNow: true, Notice: func(n Notice) {
		if n.Kind == Connected {
			connected <- struct{}{}
		}
	}}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() {
		ended <- s.Run(ctx, func(n uint64, _ []byte) error {
			first.CompareAndSwap(0, n)
			return nil
		})
	}()
	<-connected
	if err := back.store.Replace(other.store.Clone()); err != nil {
		t.Fatal(err)
	}
	other.until("a message comes", func() bool { return first.Load() > 0 })
	cancel()
	<-ended
	if first.Load() <= 1000 {
		t.Errorf("the first message is %d, of before the login", first.Load())
	}
}
