// Package ports opens a replica's TCP ports for market data and HTTP, with their connection limits,
// the PROXY protocol and TLS. It also provides the addresses at which clients reach the members.
// The ports for order entry have their own limits, in package gateway.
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
	"exchange/internal/marketdata/bulk"
	"exchange/internal/names"
	"exchange/internal/proxied"

	"github.com/rs/zerolog"
)

// Ports opens the ports of one replica. Its limiters keep their counts when a port is closed and
// opened again.
type Ports struct {
	Limits ConnectionLimits
	// Opening makes clients wait while a demo builds its market.
	Opening *admission.Opening

	cfg *config.Config
	log zerolog.Logger
}

// New returns the Ports for a configuration. It does not open any port.
func New(cfg *config.Config, log zerolog.Logger) *Ports {
	return &Ports{Limits: newConnectionLimits(&cfg.Feed), Opening: admission.NewOpening(cfg.Demo.OpeningFile),
		cfg: cfg, log: log}
}

// Port describes one port of a member.
type Port struct {
	Setting string      // the port's key in [[members]]
	Address string      // empty if the member has no such port
	TLS     *tls.Config // nil for a port without TLS
}

// Listen opens the given ports. It skips a port without an address, and a TLS port without a
// certificate. If one port fails, Listen closes the others and returns the error. The TLS handshake
// of a connection happens in its first read, under that read's deadline.
func (p *Ports) Listen(ports ...Port) (all []net.Listener, err error) {
	for _, port := range ports {
		if port.Address == "" {
			continue
		}
		// The list of members may have a TLS port for which this replica's file has no certificate.
		if port.TLS == nil && strings.HasSuffix(port.Setting, "_tls") {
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
			l = p.Opening.Hold(l) // wait for a demo's market; HTTP delays single requests, as operators need it
		}
		l = p.limit(port, p.behindProxies(port.Setting, l))
		if port.TLS != nil {
			l = tls.NewListener(l, port.TLS)
		}
		all = append(all, l)
	}
	return all, nil
}

// limit returns a listener that refuses the connections which exceed the port's limits. On a port
// without TLS, the client gets a message that names the limit.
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

// behindProxies returns a listener that accepts the PROXY protocol from the configured proxies. The
// ports http and admin never accept it, because replicas and operators connect to them directly,
// possibly from a proxy's host.
func (p *Ports) behindProxies(setting string, l net.Listener) net.Listener {
	if setting == "http" || setting == "admin" {
		return l
	}
	log := p.log.Sample(&zerolog.BurstSampler{Burst: 1, Period: time.Second})
	return proxied.Listen(l, p.cfg.Access.Proxies(), func(proxy netip.Addr, why error) {
		log.Warn().Stringer("address", proxy).Str("reason", why.Error()).Msg(setting + " " + gateway.ProxyRefused)
	})
}

// ListenTCP opens a TCP port. Its error names the setting that the operator has to change.
func ListenTCP(setting, address string) (net.Listener, error) {
	l, err := names.Listen(address)
	if err != nil {
		return nil, fmt.Errorf("%s port %s cannot be opened: %w; %s in [[members]]",
			setting, address, err, names.ListenAdvice(err, setting))
	}
	return l, nil
}
