package gateway

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"exchange/internal/gateway/admission"
	"exchange/internal/logon"
	"exchange/ouch/soupbin"
)

// newLimiter returns the connection limiter for one protocol. FIX and OUCH have the same limits,
// but count their connections separately.
func newLimiter(s *logon.Settings) *admission.Door {
	return admission.New(admission.Limits{
		Connections: s.MaxPerAddress, ConnectionsSetting: "gateway.max_connections_per_address",
		PerSecond: s.NewPerAddress, PerSecondSetting: "gateway.new_connections_per_second",
	})
}

// errNeedsCertificate is the reason for refusing a connection without TLS when the configuration
// requires client certificates.
var errNeedsCertificate = errors.New("gateway.tls_client_authority: clients need a certificate, and this port has no TLS; use the one with TLS")

// enter counts a new connection towards the limits. It returns an error instead if a limit is
// reached, or if client certificates are required and the port has no TLS.
func (g *gateway) enter(socket net.Conn, p *orderPort) error {
	if p.secure == nil && g.e.cfg.Gateway.TLSClientAuthority != "" {
		return errNeedsCertificate
	}
	return g.count(socket.RemoteAddr())
}

// count counts a connection towards the limits, or returns the limit that is reached.
func (g *gateway) count(from net.Addr) error {
	if most := g.e.cfg.Gateway.MaxConnections; g.limiter.Connections() >= most {
		return admission.Full{Reason: fmt.Sprintf("gateway.max_connections: there are %d, the maximum; try "+
			"again in a moment", most)}
	}
	return g.limiter.Enter(from, g.now())
}

// evictable is a connection that makeRoom may close if its client has not authenticated.
type evictable interface {
	comparable
	// mayEvict reports whether the client has sent no logon, or a logon that has failed or is
	// delayed after failures. It also returns when the client connected, in monotonic ns.
	mayEvict() (since int64, is bool)
	// evict closes the connection, and stops counting it towards the connection limits.
	evict()
	remote() net.Addr
}

// makeRoom closes an unauthenticated connection to make room for a new connection that a limit has
// refused. It reports whether it closed one. It picks the oldest such connection of the address
// that has the most, counting the new connection. If the per-address limit was reached, it
// considers only the new connection's address.
func makeRoom[C evictable](conns map[C]struct{}, address net.Addr, why error) bool {
	var full admission.Full
	if !errors.As(why, &full) {
		return false
	}
	own := admission.AddressOf(address)
	counts, candidates := map[netip.Addr]int{own: 1}, []C(nil)
	for c := range conns {
		if _, is := c.mayEvict(); is && (!full.Own || admission.AddressOf(c.remote()) == own) {
			counts[admission.AddressOf(c.remote())]++
			candidates = append(candidates, c)
		}
	}
	if len(candidates) == 0 {
		return false
	}
	slices.MinFunc(candidates, func(a, b C) int {
		sinceA, _ := a.mayEvict()
		sinceB, _ := b.mayEvict()
		return cmp.Or(counts[admission.AddressOf(b.remote())]-counts[admission.AddressOf(a.remote())], cmp.Compare(sinceA, sinceB))
	}).evict()
	return true
}

// refuse logs a refused connection, counts it if a limit was the reason, and closes it. It first
// sends the reason to the client, unless the port uses TLS.
func (g *gateway) refuse(socket net.Conn, p *orderPort, why error) {
	if !errors.Is(why, errNeedsCertificate) {
		g.refused.Add(1)
	}
	g.e.logRefusal(admission.AddressOf(socket.RemoteAddr()), why.Error()).Msg(g.name + " connection refused")
	if refuseRing(socket, why) {
		return
	}
	if p.secure != nil { // A TLS handshake is too expensive just to send a refusal.
		socket.Close()
		return
	}
	now := time.Unix(0, g.e.on.Wall())
	admission.Refuse(socket, g.answersLogon, func(received []byte) []byte { return g.refusal(why, received, now) })
}

// fixRefusal builds a Logout that carries the reason for a refusal.
func fixRefusal(why error, received []byte, now time.Time) []byte {
	return fixAnswer("5", fmt.Sprintf("58=%s\x01", why), received, now)
}

// fixAnswer builds a message for a client that is not logged on. It takes the FIX version and the
// CompIDs from the received bytes, which are normally a Logon. It returns nil if any of those
// fields is missing.
func fixAnswer(msgType, fields string, received []byte, now time.Time) []byte {
	begin, sender, target := fixField(received, "8"), fixField(received, "49"), fixField(received, "56")
	if begin == nil || sender == nil || target == nil {
		return nil
	}
	body := fmt.Appendf(nil, "35=%s\x0134=1\x0149=%s\x0152=%s\x0156=%s\x01%s", msgType, target,
		now.UTC().Format("20060102-15:04:05.000"), sender, fields)
	message := fmt.Appendf(nil, "8=%s\x019=%d\x01%s", begin, len(body), body)
	sum := byte(0)
	for _, b := range message {
		sum += b
	}
	return fmt.Appendf(message, "10=%03d\x01", sum)
}

// fixField returns the first value of a tag in an unvalidated FIX message. It returns nil if the
// value is missing, empty or incomplete.
func fixField(message []byte, tag string) []byte {
	_, after, found := bytes.Cut(append([]byte{1}, message...), []byte("\x01"+tag+"="))
	value, _, whole := bytes.Cut(after, []byte{1})
	if !found || !whole || len(value) == 0 {
		return nil
	}
	return value
}

// ouchRefusal builds the SoupBinTCP packets that reject a login and give the reason.
func ouchRefusal(why error, _ []byte, _ time.Time) []byte {
	reason := soupbin.SessionNotAvailable
	if errors.Is(why, errNeedsCertificate) {
		reason = soupbin.NotAuthorized
	}
	return soupbin.AppendRefusal(nil, reason, why.Error())
}

// Refused returns how many FIX and OUCH connections were refused because a limit was reached. Any
// goroutine may call it.
func (e *Entry) Refused() (fix, ouch uint64) {
	return e.fix.refused.Load(), e.ouch.refused.Load()
}

// Connections returns the numbers of open FIX and OUCH connections. Any goroutine may call it.
func (e *Entry) Connections() (fix, ouch int) {
	return e.fix.limiter.Connections(), e.ouch.limiter.Connections()
}
