package cluster

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"time"

	"exchange/internal/config"
	"exchange/internal/pemfile"
)

// With Options.Listen the clients' ports are opened a second time, with TLS and the same numbers,
// at that host. Replicas answer no operator's request on such ports. The plain ports, which do,
// stay on 127.0.0.1.

const (
	certificateName = "certificate.pem"
	privateKeyName  = "certificate.key"
	certificateLife = 365 * 24 * time.Hour
)

// checkListen refuses a host that clients cannot be sent to, or that is not this one.
func checkListen(host string) error {
	if host == "" {
		return nil
	}
	const advice = "name the address or host name by which others reach this host, without a port"
	l, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
	if err != nil {
		return fmt.Errorf("--listen %s: %w; %s", host, err, advice)
	}
	defer l.Close()
	switch at := l.Addr().(*net.TCPAddr).IP; {
	case at.IsUnspecified():
		return fmt.Errorf("--listen %s: the certificate and the handouts need one address; %s", host, advice)
	case at.String() == sharedHost:
		return fmt.Errorf("--listen %s: every demo listens on %s; %s", host, sharedHost, advice)
	}
	return nil
}

// openToNetwork gives a member its ports with TLS, and returns the addresses that must be free.
func (c *Cluster) openToNetwork(m *config.Member, base int) []string {
	if c.options.Listen == "" {
		return nil
	}
	there := config.MemberAt(c.options.Listen, base, m.ID)
	m.FIXTLS, m.OUCHTLS, m.ITCHTLS, m.GlimpseTLS, m.HTTPTLS = there.FIX, there.OUCH, there.ITCH, there.Glimpse, there.HTTP
	return []string{m.FIXTLS, m.OUCHTLS, m.ITCHTLS, m.GlimpseTLS, m.HTTPTLS}
}

// NetworkPage is the address at which a demo serves its page to other hosts; "": it does not.
func (c *Cluster) NetworkPage() string {
	if c.options.Listen == "" {
		return ""
	}
	_, port, _ := net.SplitHostPort(c.reserved.Addr().String())
	return net.JoinHostPort(c.options.Listen, port)
}

// Certificate returns the certificate of the ports at Options.Listen.
func (c *Cluster) Certificate() (tls.Certificate, error) {
	return pemfile.ReadPair(c.base.Gateway.TLSCertificate, c.base.Gateway.TLSKey)
}

// certify makes the certificate, unless a demo that continues has one that is good for another
// month. The certificate signs itself and is no authority, so trusting it trusts only this host.
func (c *Cluster) certify() error {
	host, g := c.options.Listen, &c.base.Gateway
	if host == "" {
		return nil
	}
	if origin := "https://" + c.NetworkPage(); !slices.Contains(c.base.Web.Origins, origin) {
		c.base.Web.Origins = append(c.base.Web.Origins, origin)
	}
	g.TLSCertificate, g.TLSKey = filepath.Join(c.dir, certificateName), filepath.Join(c.dir, privateKeyName)
	if had, err := c.Certificate(); err == nil && c.claim.owns(c.dir, certificateName) &&
		had.Leaf.VerifyHostname(host) == nil && time.Until(had.Leaf.NotAfter) > certificateLife/12 {
		return nil
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	template := &x509.Certificate{Subject: pkix.Name{Organization: []string{"exchange demo"}, CommonName: host},
		NotBefore: time.Now().Add(-24 * time.Hour), NotAfter: time.Now().Add(certificateLife),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		BasicConstraintsValid: true, DNSNames: []string{host}}
	if address := net.ParseIP(host); address != nil {
		template.DNSNames, template.IPAddresses = nil, []net.IP{address}
	}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	return c.WriteFiles(map[string][]byte{
		certificateName: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}),
		privateKeyName:  pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}),
	})
}
