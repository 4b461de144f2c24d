package logon

import (
	"crypto/tls"
	"fmt"
	"sync/atomic"

	"exchange/internal/pemfile"
)

// RenewalName is the server name with which a replica asks another one to use its next TLSFiles in
// a handshake (internal/server/reload_certificates.go).
const RenewalName = "renewal.invalid"

// Certificate holds the TLSFiles of a running replica, so that they can be replaced. Open
// connections are not affected.
type Certificate struct {
	// InUse serves all new connections. Next, if not nil, waits until the other replicas accept it.
	InUse, Next atomic.Pointer[TLSFiles]
}

// Filled returns c, or a new Certificate if c is nil. It calls load if no files are in use yet. So
// files that change on disk have no effect until a reload has checked them.
func (c *Certificate) Filled(load func() (*TLSFiles, error)) (*Certificate, error) {
	if c == nil {
		c = new(Certificate)
	}
	if c.InUse.Load() == nil {
		files, err := load()
		if err != nil {
			return nil, err
		}
		c.InUse.CompareAndSwap(nil, files)
	}
	return c, nil
}

// Server returns a server's configuration that uses the current files at each handshake.
func (c *Certificate) Server(clients tls.ClientAuthType, minVersion uint16) *tls.Config {
	with := func(f *TLSFiles) *tls.Config {
		return &tls.Config{Certificates: []tls.Certificate{f.Pair}, ClientCAs: f.Authority.Pool(),
			ClientAuth: clients, MinVersion: minVersion}
	}
	t := with(c.InUse.Load())
	t.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if next := c.Next.Load(); next != nil && hello.ServerName == RenewalName {
			return with(next), nil
		}
		return with(c.InUse.Load()), nil
	}
	return t
}

// LoadTLS reads the files of the ports for clients.
func (g *Settings) LoadTLS() (*TLSFiles, error) {
	pair, err := pemfile.ReadPair(g.TLSCertificate, g.TLSKey)
	if err != nil {
		return nil, fmt.Errorf("gateway.tls_certificate, tls_key: %w; both are PEM files", err)
	}
	files := &TLSFiles{Pair: pair}
	if g.TLSClientAuthority != "" {
		files.Authority, err = pemfile.ReadCertificates(g.TLSClientAuthority)
		if err != nil {
			return nil, fmt.Errorf("gateway.tls_client_authority: %w", err)
		}
	}
	return files, nil
}

// TLS returns the TLS configuration of the ports for orders; nil: there is no certificate.
func (g *Settings) TLS() (*tls.Config, error) {
	if g.TLSClientAuthority == "" {
		return g.ServerTLS(tls.NoClientCert)
	}
	return g.ServerTLS(tls.RequireAndVerifyClientCert)
}

// ServerTLS returns the TLS configuration of a port for clients; nil: there is no certificate.
func (g *Settings) ServerTLS(clients tls.ClientAuthType) (*tls.Config, error) {
	if g.TLSCertificate == "" {
		return nil, nil
	}
	shown, err := g.Shown.Filled(g.LoadTLS)
	if err != nil {
		return nil, err
	}
	return shown.Server(clients, tls.VersionTLS12), nil
}
