package metrics

import (
	"crypto/x509"
	"encoding/pem"
	"time"

	"exchange/internal/cli/textfile"
	"exchange/internal/config"
)

// certificateFigures says when the certificates in use expire. A renewed file counts only once the
// replica has taken it: a certificate at a reload, and an authority at a start.
func certificateFigures(cfg *config.Config) figures {
	clients, members := readAuthority(cfg.Gateway.TLSClientAuthority), readAuthority(cfg.Replication.TLSAuthority)
	return func() (all []metric) {
		for setting, certificates := range map[string][][]byte{
			"gateway.tls_certificate": cfg.Gateway.Shown.Chain(), "gateway.tls_client_authority": clients,
			"replication.tls_certificate": cfg.Replication.Shown.Chain(), "replication.tls_authority": members,
		} {
			if end := firstExpiry(certificates); !end.IsZero() {
				all = append(all, gauge("exchange_certificate_expiry_timestamp_seconds",
					"When the first of the certificates in use for a setting expires.", end.Unix(), "setting", setting))
			}
		}
		return all
	}
}

// readAuthority returns the certificates of a PEM file, in DER.
func readAuthority(path string) (all [][]byte) {
	text, _ := textfile.Read(path) // no path has none, and a replica does not start with a wrong one
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		all = append(all, block.Bytes)
	}
	return all
}

// firstExpiry returns the zero time if there is no certificate.
func firstExpiry(certificates [][]byte) (first time.Time) {
	for _, der := range certificates {
		if c, err := x509.ParseCertificate(der); err == nil && (first.IsZero() || c.NotAfter.Before(first)) {
			first = c.NotAfter
		}
	}
	return first
}
