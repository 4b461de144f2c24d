package gateway

import (
	"errors"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"exchange/internal/gateway/admission"
	"exchange/internal/gateway/eventloop"
	"exchange/internal/proxied"

	"github.com/rs/zerolog"
)

// protocol is what the FIX and the OUCH gateway differ in.
type protocol struct {
	name string // for the log
	// adapt makes the adapter of a new client, and the owner of its connection.
	adapt func(*client) (eventloop.Adapter, eventloop.Owner)
	// refusal is the answer to a connection that is not let in. With answersLogon it is made of
	// what the client sent first.
	refusal      func(why error, received []byte, now time.Time) []byte
	answersLogon bool
	// holdsLogins: the protocol itself lets a login wait for a demo's opening, because the demo's
	// own clients use it. The connections of other protocols wait before they are read.
	holdsLogins bool
}

// gateway has the ports of one protocol and the clients that came through them. The ports refuse
// connections unless this replica serves (port.go).
type gateway struct {
	protocol
	e        *Entry
	ports    []*orderPort // the plain one, then the one with TLS; this member may have none
	rings    net.Listener // nil: gateway.rings is not set
	door     *admission.Door
	failures guesses

	mu      sync.Mutex
	clients map[*client]struct{} // at most Gateway.MaxConnections, and those that are giving way
}

func newGateway(e *Entry, p protocol) *gateway {
	return &gateway{protocol: p, e: e, door: door(&e.cfg.Gateway), clients: map[*client]struct{}{}}
}

// ProxyRefused is the log's message about a proxy's connection without a valid header.
const ProxyRefused = "connection refused: an address in access.proxy_networks must use the PROXY protocol"

func (g *gateway) accept(p *orderPort) {
	l := proxied.Listen(p, g.e.cfg.Proxies, func(proxy netip.Addr, why error) {
		g.e.logRefusal(proxy, why.Error()).Msg(g.name + " " + ProxyRefused)
	})
	defer l.Close()
	g.acceptFrom(l, p)
}

// acceptFrom admits a listener's connections until the replica stops.
func (g *gateway) acceptFrom(l net.Listener, p *orderPort) {
	for {
		socket, err := l.Accept()
		if err != nil {
			if g.e.on.Stopping() || errors.Is(err, net.ErrClosed) {
				return
			}
			g.e.on.Log.Warn().Err(err).Msg(g.name + " port: accept")
			// out of descriptors, most likely: give some back first
			time.Sleep(10 * time.Millisecond)
			continue
		}
		if !g.holdsLogins && !g.e.on.Opening.Await(g.e.on.Stopping) {
			socket.Close()
			return
		}
		if c := g.admit(socket, p); c != nil {
			go c.Start()
		}
	}
}

// admit makes a client of a socket. It closes the socket and returns nil if this replica does not
// serve, or if there are too many clients.
func (g *gateway) admit(socket net.Conn, p *orderPort) *client {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.e.directory.serving.Load() {
		if !refuseRing(socket, errNotServing) {
			socket.Close()
		}
		return nil
	}
	why := g.enter(socket, p)
	if why != nil && makeRoom(g.clients, socket.RemoteAddr(), why) {
		why = g.enter(socket, p)
	}
	if why != nil {
		g.refuse(socket, p, why)
		return nil
	}
	c := &client{g: g, came: g.e.on.Monotonic(), from: admission.AddressOf(socket.RemoteAddr())}
	_, c.proxied = socket.(*proxied.Conn)
	g.e.loops.Connect(socket, p.secure, func(conn *eventloop.Conn) (eventloop.Adapter, eventloop.Owner) {
		c.Conn = conn
		return g.adapt(c)
	})
	g.clients[c] = struct{}{}
	return c
}

// disconnectAll ends every connection without a message: clients go to another replica and continue
// in sequence. No Disconnect is submitted: the sessions have gateway.reconnect_grace to come back.
func (g *gateway) disconnectAll(reason string) { g.endAll(reason, (*client).Reset) }

func (g *gateway) endAll(reason string, end func(*client)) {
	if n := g.each(end); n > 0 {
		g.e.on.Log.Info().Int("connections", n).Msg(g.name + " connections closed: " + reason)
	}
}

// each calls f, which must not wait, for all clients, and returns how many there are.
func (g *gateway) each(f func(*client)) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	for c := range g.clients {
		f(c)
	}
	return len(g.clients)
}

func (g *gateway) close() {
	for _, p := range g.ports {
		p.Close()
	}
	if g.rings != nil {
		g.rings.Close()
	}
	g.endAll("the replica stops", (*client).giveWay)
}

// client is a connection of either protocol as its gateway knows it.
type client struct {
	*eventloop.Conn
	g       *gateway
	from    netip.Addr
	proxied bool         // from is what a proxy has said
	came    int64        // monotonic ns
	spoke   atomic.Bool  // its logon has come
	suspect atomic.Bool  // that logon has failed, or is delayed after failures
	left    atomic.Bool  // it is not counted at the door any more
	barrier atomic.Int64 // that its login has sent; 0: none

	// These change only during the connection's steps.
	session  uint16 // that its logon is for, 0: none
	loggedOn bool
	// logonsBefore is Entry.decidedLogons when its logon came.
	logonsBefore uint32
	// logonRead is when its logon was read, monotonic ns. logonAge is how long the logon had been
	// in the socket by then, ns.
	logonRead, logonAge int64
	stamped             bool  // it has submitted a Logon command
	why                 error // what the gateway found wrong with the logon; nil: nothing
}

// beginLogon notes the session that the logon is for: it is not absent during the check.
func (c *client) beginLogon(entry *logonEntry) {
	c.session, c.logonsBefore = entry.number, c.g.e.decidedLogons(entry.number).Load()
	c.Credentials = entry.credentials()
	c.logonAge = int64(c.InputAge())
	c.logonRead = c.g.e.on.Monotonic()
	c.g.e.logons.begin(c, c.logonRead)
}

// checked runs the check of an account's credentials, which waits after failed logons.
func (c *client) checked(account string, check func() bool) (right bool) {
	right, c.why = c.g.failures.of(c.session != 0).checked(account, c.from, c.g.e.on.Monotonic, func(delay time.Duration) {
		c.suspect.Store(true)
		c.g.e.on.Pause(delay)
	}, check)
	c.suspect.Store(!right)
	// A check may take seconds. A client that has given up meanwhile and logged on at another
	// replica must not lose that connection, or its sequence numbers, to its own older logon.
	if right && c.g.e.decidedLogons(c.session).Load() != c.logonsBefore && c.HungUp() {
		c.Abandon()
		return false
	}
	return right
}

// LoggedOn is that of an eventloop.Owner.
func (c *client) LoggedOn() {
	c.loggedOn = true
	c.g.e.logons.end(c)
}

// closed is the part of eventloop.Owner.Closed that both protocols have.
func (c *client) closed(reason string, fault error) {
	c.g.e.logons.end(c)
	c.logRingFault(fault)
	c.g.e.on.Log.Debug().Uint16("session", c.session).Str("reason", reason).Msg(c.g.name + " connection closed")
}

// refusedLogon begins the log line about a refused logon.
func (c *client) refusedLogon(reason string) *zerolog.Event {
	if c.why != nil {
		reason = c.why.Error()
	}
	return c.g.e.logRefusal(c.from, reason)
}

// Ended is that of an eventloop.Owner.
func (c *client) Ended() {
	c.g.e.logons.end(c)
	c.leave()
	c.g.mu.Lock()
	defer c.g.mu.Unlock()
	delete(c.g.clients, c)
}

func (c *client) expendable() (since int64, is bool) {
	return c.came, (!c.spoke.Load() || c.suspect.Load()) && !c.left.Load()
}

func (c *client) remote() net.Addr { return c.Socket().RemoteAddr() }

func (c *client) giveWay() {
	c.leave()
	c.Abandon()
}

// leave counts the connection out, once.
func (c *client) leave() {
	if !c.left.Swap(true) {
		c.g.door.Leave(c.remote())
	}
}
