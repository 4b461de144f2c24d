// Package ports opens a replica's TCP ports for market data and HTTP, with their connection limits,
// the PROXY protocol and TLS. It also knows the addresses at which clients reach the members. Order
// entry has limits of its own, in package gateway.
package ports

import (
	"crypto/tls"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"time"

	"exchange/internal/config"
	"exchange/internal/gateway"
	"exchange/internal/gateway/admission"
	"exchange/internal/names"
	"exchange/internal/proxied"
	"exchange/marketdata/bulk"

	"github.com/rs/zerolog"
)

// Ports opens the ports of one replica. The limits outlast a port that is closed and opened again.
type Ports struct {
	Limits ConnectionLimits
	// Opening holds clients back while a demo builds its market.
	Opening *admission.Opening

	cfg *config.Config
	log zerolog.Logger
}

// New opens nothing yet.
func New(cfg *config.Config, log zerolog.Logger) *Ports {
	return &Ports{Limits: newConnectionLimits(&cfg.Feed), Opening: admission.NewOpening(cfg.Demo.OpeningFile),
		cfg: cfg, log: log}
}

// Port is a port of a member.
type Port struct {
	Setting string      // its key in [[members]]
	Address string      // empty: the member has no such port
	TLS     *tls.Config // nil: it is plain
}

// Listen opens all of the ports that have an address, or none. A TLS port without a certificate is
// left out. A handshake comes with the first read, under that read's deadline.
func (p *Ports) Listen(ports ...Port) (all []net.Listener, err error) {
	for _, port := range ports {
		if port.Address == "" {
			continue
		}
		if port.TLS == nil && strings.HasSuffix(port.Setting, "_tls") { // the list of members has added it
			p.log.Error().Str("port", port.Setting).
				Msg("the port stays closed, because this replica has no certificate; set gateway.tls_certificate")
			continue
		}
		l, err := ListenTCP(port.Setting, port.Address)
		if err != nil {
			for _, l := range all {
				l.Close()
			}
			return nil, err
		}
		if strings.HasPrefix(port.Setting, "itch") || strings.HasPrefix(port.Setting, "glimpse") {
			l = p.Opening.Hold(l) // the HTTP ports hold single requests, because operators use them too
		}
		l = p.limit(port, p.behindProxies(port.Setting, l))
		if port.TLS != nil {
			l = tls.NewListener(l, port.TLS)
		}
		all = append(all, l)
	}
	return all, nil
}

// limit refuses connections above the limits per address. Without TLS the refusal names the limit.
func (p *Ports) limit(port Port, l net.Listener) net.Listener {
	limits, refusal := p.Limits.of(port.Setting)
	return admission.NewListener(l, limits, bulk.Admit, func(conn net.Conn, why error) {
		if port.TLS != nil {
			conn.Close()
			return
		}
		admission.Refuse(conn, false, func([]byte) []byte { return refusal(why) })
	})
}

// behindProxies has a port take the PROXY protocol. The ports http and admin never do: replicas and
// operators use them, also from a proxy's host.
func (p *Ports) behindProxies(setting string, l net.Listener) net.Listener {
	if setting == "http" || setting == "admin" {
		return l
	}
	log := p.log.Sample(&zerolog.BurstSampler{Burst: 1, Period: time.Second})
	return proxied.Listen(l, p.cfg.Access.Proxies(), func(proxy netip.Addr, why error) {
		log.Warn().Stringer("address", proxy).Str("reason", why.Error()).Msg(setting + " " + gateway.ProxyRefused)
	})
}

// ListenTCP opens a TCP port, or says which setting to change.
func ListenTCP(setting, address string) (net.Listener, error) {
	l, err := names.Listen(address)
	if err != nil {
		return nil, fmt.Errorf("%s port %s cannot be opened: %w; stop what uses it, or change %s in [[members]]",
			setting, address, err, setting)
	}
	return l, nil
}
