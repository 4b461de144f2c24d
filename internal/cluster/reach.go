package cluster

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"slices"

	"exchange/internal/config"
	"exchange/internal/pemfile"
)

// A configuration says where each member listens. A client needs something else: the ports that it
// can reach, and whether they speak TLS. A loopback port of a member on another host leads to
// nobody, or to the wrong replica.

// SeenFrom describes the cluster of a configuration for a client on the host of the member here.
// If here is nil, the client is on no member's host. Ports that the client cannot reach are empty.
// trust returns the TLS settings for ports that need them.
func SeenFrom(cfg *config.Config, here *config.Member, trust func() (*tls.Config, error)) *File {
	f := FileOf(cfg)
	f.trust = trust
	for i, m := range cfg.Current() {
		if here == nil || config.Apart(here, &m) {
			m = m.FromOtherHosts()
		}
		if cfg.Gateway.TLSAlways {
			m.FIXTLS, m.FIX = cmp.Or(m.FIX, m.FIXTLS), ""
			m.OUCHTLS, m.OUCH = cmp.Or(m.OUCH, m.OUCHTLS), ""
		}
		if m.HTTP == "" && m.HTTPTLS != "" {
			m.HTTP = "https://" + m.HTTPTLS
		}
		r := replicaOf(m)
		r.FIXRing, r.OUCHRing = f.Replicas[i].FIXRing, f.Replicas[i].OUCHRing
		f.Replicas[i] = r
	}
	return &f
}

// Service returns a replica's two ports for one protocol. Either may be empty.
type Service func(Replica) (plain, secure string)

func (s Service) plain(r Replica) string {
	address, _ := s(r)
	return address
}

func (s Service) secure(r Replica) string {
	_, address := s(r)
	return address
}

// The services that clients connect to.
var (
	FIX     Service = func(r Replica) (string, string) { return r.FIX, r.FIXTLS }
	OUCH    Service = func(r Replica) (string, string) { return r.OUCH, r.OUCHTLS }
	ITCH    Service = func(r Replica) (string, string) { return r.ITCH, r.ITCHTLS }
	Glimpse Service = func(r Replica) (string, string) { return r.Glimpse, r.GlimpseTLS }
)

// Route is how a client connects to a service.
type Route struct {
	// Port picks a replica's address, as for File.Addresses.
	Port func(Replica) string
	// TLS is nil for ports without TLS.
	TLS *tls.Config
}

// Route chooses between a service's ports with and without TLS. given has the user's flags for TLS,
// and may be nil. Without such flags, the route has TLS only if the plain ports reach fewer than
// enough replicas, and the other ports reach more.
func (f *File) Route(s Service, given *tls.Config, enough int) (Route, error) {
	plain, secure := s.plain, s.secure
	if given != nil {
		// The description of a demo does not say whether its first port speaks TLS too.
		return Route{func(r Replica) string { return cmp.Or(secure(r), plain(r)) }, given}, nil
	}
	reached := len(f.Addresses(plain))
	if f.trust == nil || reached >= min(enough, len(f.Addresses(secure))) {
		return Route{Port: plain}, nil
	}
	trusted, err := f.trust()
	if err != nil && reached > 0 {
		return Route{Port: plain}, nil // this user may read the configuration, but no certificate
	}
	return Route{secure, trusted}, err
}

// TLSAt returns the TLS settings for addresses that a user has named. Those are the given settings
// of the user's flags. Without such flags, they are nil unless all addresses are ports with TLS.
func (f *File) TLSAt(s Service, addresses []string, given *tls.Config) (*tls.Config, error) {
	secure := f.Addresses(s.secure)
	unlisted := func(address string) bool { return !slices.Contains(secure, address) }
	if given != nil || f.trust == nil || slices.ContainsFunc(addresses, unlisted) {
		return given, nil
	}
	return f.trust()
}

// ClientTLS returns the TLS settings of a client that has a replica's configuration. The client
// accepts the certificate that this file names, and those that isOfMemberHost accepts.
func ClientTLS(cfg *config.Config) (*tls.Config, error) {
	chain, err := pemfile.ReadCertificates(cfg.Gateway.TLSCertificate)
	if err != nil {
		return nil, fmt.Errorf("gateway.tls_certificate: %w; add --tls or --tls-authority", err)
	}
	return &tls.Config{
		MinVersion:         tls.VersionTLS12,
		InsecureSkipVerify: true, // VerifyConnection verifies instead
		VerifyConnection: func(s tls.ConnectionState) error {
			if isOfMemberHost(cfg, s.PeerCertificates) {
				return nil
			}
			if err := chain[:1].Verify(s.PeerCertificates, "", x509.ExtKeyUsageServerAuth); err != nil {
				return fmt.Errorf("%w; if the replicas have different certificates, add --tls or --tls-authority", err)
			}
			return nil
		},
	}, nil
}

// isOfMemberHost reports whether a certificate is for the host of a member. It must be signed by
// the replicas' authority, as `exchange config init` does, or by one of the system's authorities.
func isOfMemberHost(cfg *config.Config, shown []*x509.Certificate) bool {
	// After an error, only the system's authorities count.
	authority, _ := pemfile.ReadCertificates(cfg.Replication.TLSAuthority)
	for _, m := range cfg.Current() {
		host, _, _ := net.SplitHostPort(cmp.Or(m.FIXTLS, m.FIX))
		if host == "" {
			continue
		}
		if authority.Verify(shown, host, x509.ExtKeyUsageServerAuth) == nil {
			return true
		}
		system := x509.VerifyOptions{DNSName: host, Intermediates: pemfile.Certificates(shown[1:]).Pool()}
		if _, err := shown[0].Verify(system); err == nil {
			return true
		}
	}
	return false
}
