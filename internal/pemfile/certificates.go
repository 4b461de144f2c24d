package pemfile

import (
	"crypto/tls"
	"crypto/x509"
	"time"
)

// Certificates is a chain of certificates, or the content of an authority's file.
type Certificates []*x509.Certificate

// Pool returns the certificates as package tls takes them.
func (all Certificates) Pool() *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range all {
		pool.AddCert(c)
	}
	return pool
}

// FirstExpiry returns the earliest expiry time, or the zero time if there is no certificate.
func (all Certificates) FirstExpiry() (first time.Time) {
	for _, c := range all {
		if first.IsZero() || c.NotAfter.Before(first) {
			first = c.NotAfter
		}
	}
	return first
}

// Verify checks that these authorities have signed a chain for a name and a use. An empty name is
// not checked.
func (all Certificates) Verify(chain Certificates, name string, use x509.ExtKeyUsage) error {
	_, err := chain[0].Verify(x509.VerifyOptions{Roots: all.Pool(), Intermediates: chain[1:].Pool(),
		DNSName: name, KeyUsages: []x509.ExtKeyUsage{use}})
	if err != nil {
		return &tls.CertificateVerificationError{UnverifiedCertificates: chain, Err: err}
	}
	return nil
}
