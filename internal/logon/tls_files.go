package logon

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"slices"

	"exchange/internal/pemfile"
)

// TLSFiles is the content of a certificate's file, its key's file and an authority's file.
type TLSFiles struct {
	Pair tls.Certificate
	// Authority verifies the other side of a connection. It is empty if that needs no certificate.
	Authority pemfile.Certificates
	// The paths are set in the files for replicas. A reload may change them.
	CertificatePath, KeyPath, AuthorityPath string
}

// Chain returns the certificates that are presented, the own one first.
func (f *TLSFiles) Chain() (chain pemfile.Certificates) {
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
