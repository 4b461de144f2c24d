package config

import (
	"net/netip"
	"slices"

	"exchange/internal/logon"
)

// Access holds the settings that say who may use what is not public (access.go).
type Access struct {
	HTTPAdministration string   `toml:"http_administration" comment:"Who may use status, metrics, state transfer and administration on the http port. members: clients on the members' hosts; all but monitoring also needs a replica's token, or with TLS between replicas the admin port. none: nobody; replicas and commands then use the admin port, which needs replication.tls_*."`
	MetricsNetworks    []string `toml:"metrics_networks" comment:"Addresses or CIDR networks that may also read /metrics, and nothing else, on the ports http and admin without a login: the hosts of Prometheus."`
	ProxyNetworks      []string `toml:"proxy_networks" comment:"Addresses or CIDR networks of load balancers. Their connections must begin with the PROXY protocol (version 1 or 2), and the client address in its header is used. This applies to all TCP ports for clients, except http and admin."`
	MaxConnections     int      `toml:"max_connections,omitempty" comment:"Connections at a time for /v1/ and /metrics, on each port. At the limit, a new connection closes an idle one, preferably one without a login. Default: 256; from 32 to 4096."`
}

// Values of access.http_administration.
const (
	AdministrationMembers = "members"
	AdministrationNone    = "none"
)

// Closed reports whether administration is closed on the port http.
func (a *Access) Closed() bool { return a.HTTPAdministration == AdministrationNone }

// MayScrape tells whether an address is in metrics_networks.
func (a *Access) MayScrape(from netip.Addr) bool {
	return slices.ContainsFunc(a.MetricsNetworks, func(text string) bool {
		network, err := logon.ParseNetwork(text)
		return err == nil && network.Contains(from)
	})
}

// Proxies are the networks of proxy_networks.
func (a *Access) Proxies() (all []netip.Prefix) {
	for _, text := range a.ProxyNetworks {
		if network, err := logon.ParseNetwork(text); err == nil {
			all = append(all, network)
		}
	}
	return all
}

// proxies refuses a list of proxies that would let every client choose its address.
func (k *checker) proxies() {
	const key = "access.proxy_networks"
	for _, text := range k.Access.ProxyNetworks {
		if network, err := logon.ParseNetwork(text); err != nil {
			k.wrong(key, "%s: %v", key, err)
		} else if network.Bits() == 0 {
			k.wrong(key, "%s: with %s every client could name any address as its own; list the load balancers only", key, text)
		}
	}
}

// access refuses settings with which replicas or Prometheus could not reach this replica.
func (k *checker) access() {
	const closedKey, metricsKey = "access.http_administration", "access.metrics_networks"
	k.proxies()
	// Each other member keeps a few connections, and each connection has a buffer of 256 KiB.
	if n := k.Access.MaxConnections; n != 0 && (n < 32 || n > 4096) {
		k.wrong("access.max_connections", "access.max_connections: %d; it must lie in 32..4096", n)
	}
	if k.Access.Closed() {
		for _, m := range k.Members {
			if m.Admin == "" {
				k.wrong(closedKey, "%s: 'none' leaves only the port admin for state and administration, and member %d has none; set admin in its [[members]]", closedKey, m.ID)
			}
		}
		if k.Replication.TLSCertificate == "" {
			k.wrong(closedKey, "%s: 'none' needs certificates, with which replicas and commands log in at the port admin; set replication.tls_certificate, tls_key and tls_authority", closedKey)
		}
	}
	m, known := k.Member(k.ID)
	onlyHere := known && loopback(m.HTTP) && (m.Admin == "" || loopback(m.Admin))
	for _, text := range k.Access.MetricsNetworks {
		switch network, err := logon.ParseNetwork(text); {
		case err != nil:
			k.wrong(metricsKey, "%s: %v", metricsKey, err)
		case onlyHere && !network.Addr().IsLoopback() && network.Bits() > 0:
			k.wrong(metricsKey, "%s: %s cannot reach member %d, whose http and admin are for this host alone; give one of them an address of the host", metricsKey, text, m.ID)
		}
	}
}

// AsksOverTLS reports whether all members are asked at their ports admin, with certificates.
func (c *Config) AsksOverTLS() bool {
	return !slices.ContainsFunc(c.Current(), func(m Member) bool { return c.Inner(m) == m.HTTP })
}
