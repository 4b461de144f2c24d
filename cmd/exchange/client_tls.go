package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"slices"

	"exchange/internal/config"
	"exchange/internal/logon"
)

// sessionTLS returns what the client speaks TLS with; nil: it speaks none. If the addresses come
// from a file with gateway.tls_always, and no flag says otherwise, the client accepts the
// certificate that this file names, and those that isOfMemberHost accepts.
func (o *clientOptions) sessionTLS() (*tls.Config, error) {
	given, err := o.secure.Config()
	fromFile := o.config != "" && o.fix == "" && (o.ouch == "" || o.ouch == demoAddresses)
	if given != nil || err != nil || !fromFile {
		return given, err
	}
	cfg, err := config.Load(o.config)
	if err != nil || !cfg.Gateway.TLSAlways {
		return nil, err
	}
	chain, err := logon.LoadAuthority(cfg.Gateway.TLSCertificate)
	if err != nil {
		return nil, fmt.Errorf("gateway.tls_certificate: %w; add --tls or --tls-authority", err)
	}
	if err := cfg.FollowCluster(); err != nil {
		return nil, err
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

// isOfMemberHost reports whether the replicas' authority has signed a certificate for the host of a
// member, as `exchange config init` does.
func isOfMemberHost(cfg *config.Config, shown []*x509.Certificate) bool {
	authority, err := logon.LoadAuthority(cfg.Replication.TLSAuthority)
	if err != nil {
		return false // the replicas have no authority, or this user cannot read it
	}
	return slices.ContainsFunc(cfg.Current(), func(m config.Member) bool {
		host, _, _ := net.SplitHostPort(m.FIX)
		return host != "" && authority.Verify(shown, host, x509.ExtKeyUsageServerAuth) == nil
	})
}

// authorityForClients returns the file of the replicas' authority, if that authority has also
// signed the certificate for clients. Otherwise the system's authorities apply, and it returns "".
func authorityForClients(configFile string) string {
	cfg, err := config.Load(configFile)
	if err != nil {
		return ""
	}
	authority, err := logon.LoadAuthority(cfg.Replication.TLSAuthority)
	if err != nil {
		return ""
	}
	shown, err := logon.LoadAuthority(cfg.Gateway.TLSCertificate)
	if err != nil || authority.Verify(shown, "", x509.ExtKeyUsageServerAuth) != nil {
		return ""
	}
	return cfg.Replication.TLSAuthority
}
