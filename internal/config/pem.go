package config

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"

	"exchange/internal/cli/textfile"
)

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
func LoadAuthority(path string) (*x509.CertPool, error) {
	text, err := textfile.Read(path)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s: it has no certificate; use a PEM file", path)
	}
	return pool, nil
}
