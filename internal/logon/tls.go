package logon

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"slices"
	"sync/atomic"
)

// Certificate holds the certificate of a running replica, so that it can be replaced. Open
// connections keep the old one.
type Certificate struct {
	now atomic.Pointer[tls.Certificate]
}

// Replace takes a certificate into use, and reports whether it differs from the old one.
func (c *Certificate) Replace(pair tls.Certificate) bool {
	old := c.now.Swap(&pair)
	return old == nil || !slices.EqualFunc(old.Certificate, pair.Certificate, bytes.Equal)
}

// Chain returns the certificates that are presented, in DER; nil: there are none.
func (c *Certificate) Chain() [][]byte {
	if c == nil || c.now.Load() == nil {
		return nil
	}
	return c.now.Load().Certificate
}

// Show makes a TLS configuration present the current certificate at each handshake. Before the
// first Replace, that is the configuration's own.
func (c *Certificate) Show(t *tls.Config) {
	if c == nil {
		return
	}
	c.now.CompareAndSwap(nil, &t.Certificates[0])
	t.Certificates = nil
	t.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return c.now.Load(), nil }
	t.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return c.now.Load(), nil }
}

// TLS returns the TLS configuration of the ports for orders; nil: there is no certificate.
func (g *Settings) TLS() (*tls.Config, error) {
	if g.TLSCertificate == "" {
		return nil, nil
	}
	pair, err := tls.LoadX509KeyPair(g.TLSCertificate, g.TLSKey)
	if err != nil {
		return nil, fmt.Errorf("gateway.tls_certificate, tls_key: %w; both are PEM files", err)
	}
	t := &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12}
	g.Shown.Show(t)
	if g.TLSClientAuthority == "" {
		return t, nil
	}
	authority, err := os.ReadFile(g.TLSClientAuthority)
	if err != nil {
		return nil, fmt.Errorf("gateway.tls_client_authority: %w", err)
	}
	t.ClientCAs = x509.NewCertPool()
	if !t.ClientCAs.AppendCertsFromPEM(authority) {
		return nil, fmt.Errorf("gateway.tls_client_authority: %s has no certificate in PEM format",
			g.TLSClientAuthority)
	}
	t.ClientAuth = tls.RequireAndVerifyClientCert
	return t, nil
}
