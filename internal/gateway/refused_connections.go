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

// door makes the door of one of the gateways: each has the same limits, and counts by itself.
func door(s *logon.Settings) *admission.Door {
	return admission.New(admission.Limits{
		Connections: s.MaxPerAddress, ConnectionsSetting: "gateway.max_connections_per_address",
		PerSecond: s.NewPerAddress, PerSecondSetting: "gateway.new_connections_per_second",
	})
}

// errNeedsCertificate closes the ports without TLS where clients need certificates.
var errNeedsCertificate = errors.New("gateway.tls_client_authority: clients need a certificate, and this port has no TLS; use the one with TLS")

// enter lets a new connection in, or says why not.
func (g *gateway) enter(socket net.Conn, p *orderPort) error {
	settings := &g.e.cfg.Gateway
	if most := settings.MaxConnections; g.door.Connections() >= most {
		return admission.Full{Reason: fmt.Sprintf("gateway.max_connections: there are %d, the maximum; try "+
			"again in a moment", most)}
	}
	if p.secure == nil && settings.TLSClientAuthority != "" {
		return errNeedsCertificate
	}
	return g.door.Enter(socket.RemoteAddr(), time.Unix(0, g.e.on.Monotonic()))
}

// newcomer is a connection that may not have shown a right yet.
type newcomer interface {
	comparable
	// expendable tells whether it has sent no logon, or one that has failed or is delayed after
	// failures; and since when it is there, monotonic ns.
	expendable() (since int64, is bool)
	// giveWay closes it and counts it out at the door.
	giveWay()
	remote() net.Addr
}

// makeRoom closes an expendable connection, if that lets in the one that was refused: the oldest of
// the address that has most, counting the new one. If the limit is that of the address, it is one
// of the same address. It tells whether there was one.
func makeRoom[C newcomer](conns map[C]struct{}, address net.Addr, why error) bool {
	var full admission.Full
	if !errors.As(why, &full) {
		return false
	}
	own := admission.AddressOf(address)
	counts, candidates := map[netip.Addr]int{own: 1}, []C(nil)
	for c := range conns {
		if _, is := c.expendable(); is && (!full.Own || admission.AddressOf(c.remote()) == own) {
			counts[admission.AddressOf(c.remote())]++
			candidates = append(candidates, c)
		}
	}
	if len(candidates) == 0 {
		return false
	}
	slices.MinFunc(candidates, func(a, b C) int {
		sinceA, _ := a.expendable()
		sinceB, _ := b.expendable()
		return cmp.Or(counts[admission.AddressOf(b.remote())]-counts[admission.AddressOf(a.remote())], cmp.Compare(sinceA, sinceB))
	}).giveWay()
	return true
}

// refuse writes a line about a connection that is not let in, and tells the client why.
func (g *gateway) refuse(socket net.Conn, p *orderPort, why error) {
	g.e.logRefusal(admission.AddressOf(socket.RemoteAddr()), why.Error()).Msg(g.name + " connection refused")
	if refuseRing(socket, why) {
		return
	}
	if p.secure != nil { // a handshake costs more than a refusal is worth
		socket.Close()
		return
	}
	now := time.Unix(0, g.e.on.Wall())
	admission.Refuse(socket, g.answersLogon, func(received []byte) []byte { return g.refusal(why, received, now) })
}

// fixRefusal is a Logout with the reason, in answer to what is most likely a Logon. Its version and
// CompIDs are taken from there; without them there is no answer.
func fixRefusal(why error, received []byte, now time.Time) []byte {
	begin, sender, target := fixField(received, "8"), fixField(received, "49"), fixField(received, "56")
	if begin == nil || sender == nil || target == nil {
		return nil
	}
	body := fmt.Appendf(nil, "35=5\x0134=1\x0149=%s\x0152=%s\x0156=%s\x0158=%s\x01", target,
		now.UTC().Format("20060102-15:04:05.000"), sender, why)
	message := fmt.Appendf(nil, "8=%s\x019=%d\x01%s", begin, len(body), body)
	sum := byte(0)
	for _, b := range message {
		sum += b
	}
	return fmt.Appendf(message, "10=%03d\x01", sum)
}

// fixField is the first value of a tag in a message that nobody has checked.
func fixField(message []byte, tag string) []byte {
	_, after, found := bytes.Cut(append([]byte{1}, message...), []byte("\x01"+tag+"="))
	value, _, whole := bytes.Cut(after, []byte{1})
	if !found || !whole || len(value) == 0 {
		return nil
	}
	return value
}

// ouchRefusal is what a refused OUCH client gets.
func ouchRefusal(why error, _ []byte, _ time.Time) []byte {
	reason := soupbin.SessionNotAvailable
	if errors.Is(why, errNeedsCertificate) {
		reason = soupbin.NotAuthorized
	}
	return soupbin.AppendRefusal(nil, reason, why.Error())
}

// Refused is how many connections were refused at the FIX and OUCH ports.
func (e *Entry) Refused() (fix, ouch uint64) { return e.fix.door.Refused(), e.ouch.door.Refused() }

// Connections is how many FIX and OUCH clients are connected. Any goroutine may call it.
func (e *Entry) Connections() (fix, ouch int) {
	return e.fix.door.Connections(), e.ouch.door.Connections()
}
