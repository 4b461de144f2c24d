package connect

import (
	"crypto/tls"
	"fmt"

	"exchange/internal/pemfile"
)

// Trust returns a value for Options.TLS that trusts the authorities in the text of a PEM file, such
// as a cluster's authority.pem. Unlike x509.CertPool.AppendCertsFromPEM, it fails if it cannot read
// one of the certificates.
func Trust(pem []byte) (*tls.Config, error) {
	authorities, err := pemfile.ParseCertificates(pem)
	if err != nil {
		return nil, fmt.Errorf("the authority's PEM file: %w", err)
	}
	return &tls.Config{RootCAs: authorities.Pool()}, nil
}
