package logon

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"slices"
	"time"

	"exchange/internal/cli/textfile"
)

// TLSFiles is the content of a certificate's file, its key's file and an authority's file.
type TLSFiles struct {
	Pair tls.Certificate
	// Authority verifies the other side of a connection. It is empty if that needs no certificate.
	Authority Certificates
	// The paths are set in the files for replicas. A reload may change them.
	CertificatePath, KeyPath, AuthorityPath string
}

// Certificates is a chain of certificates, or the content of an authority's file.
type Certificates []*x509.Certificate

// LoadCertificate reads a certificate and its key, PEM files as any editor saves them.
func LoadCertificate(certificate, key string) (tls.Certificate, error) {
	texts := [2][]byte{}
	for i, path := range []string{certificate, key} {
		var err error
		texts[i], err = textfile.Read(path)
		if err != nil {
			return tls.Certificate{}, err
		}
	}
	pair, err := tls.X509KeyPair(texts[0], texts[1])
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("%s and %s: %w", certificate, key, err)
	}
	return pair, nil
}

// LoadAuthority reads the certificates of an authority, a PEM file.
func LoadAuthority(path string) (all Certificates, err error) {
	text, err := textfile.Read(path)
	if err != nil {
		return nil, err
	}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil {
			all = append(all, c)
		}
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%s: it has no certificate; use a PEM file", path)
	}
	return all, nil
}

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

// Chain returns the certificates that are presented, the own one first.
func (f *TLSFiles) Chain() (chain Certificates) {
	for _, der := range f.Pair.Certificate {
		if c, err := x509.ParseCertificate(der); err == nil {
			chain = append(chain, c)
		}
	}
	return chain
}

// SameChain reports whether both present the same certificates.
func (f *TLSFiles) SameChain(other *TLSFiles) bool {
	return slices.EqualFunc(f.Pair.Certificate, other.Pair.Certificate, bytes.Equal)
}

// SameAuthority reports whether both have the same authorities.
func (f *TLSFiles) SameAuthority(other *TLSFiles) bool {
	return slices.EqualFunc(f.Authority, other.Authority, (*x509.Certificate).Equal)
}
