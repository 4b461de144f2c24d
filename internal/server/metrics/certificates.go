package metrics

import (
	"crypto/x509"
	"encoding/pem"
	"time"

	"exchange/internal/cli/textfile"
	"exchange/internal/config"
)

// certificateFigures returns a collector for the expiry times of the certificates in use. A renewed
// file counts only once the replica has loaded it. A reload of the configuration loads a renewed
// certificate, but a renewed certificate authority needs a restart.
func certificateFigures(cfg *config.Config) figures {
	clients, members := readAuthority(cfg.Gateway.TLSClientAuthority), readAuthority(cfg.Replication.TLSAuthority)
	return func() (all []metric) {
		for setting, certificates := range map[string][][]byte{
			"gateway.tls_certificate": cfg.Gateway.Shown.Chain(), "gateway.tls_client_authority": clients,
			"replication.tls_certificate": cfg.Replication.Shown.Chain(), "replication.tls_authority": members,
		} {
			if end := firstExpiry(certificates); !end.IsZero() {
				all = append(all, gauge("exchange_certificate_expiry_timestamp_seconds",
					"When the first of the certificates in use for a setting expires, since the Unix epoch.",
					end.Unix(), "setting", setting))
			}
		}
		return all
	}
}

// readAuthority returns the certificates in a PEM file, in DER encoding.
func readAuthority(path string) (all [][]byte) {
	text, _ := textfile.Read(path) // an empty path has no certificates, and a wrong path stops the replica
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		all = append(all, block.Bytes)
	}
	return all
}

// firstExpiry returns the earliest expiry time of the certificates, or the zero time if there is no
// certificate.
func firstExpiry(certificates [][]byte) (first time.Time) {
	for _, der := range certificates {
		if c, err := x509.ParseCertificate(der); err == nil && (first.IsZero() || c.NotAfter.Before(first)) {
			first = c.NotAfter
		}
	}
	return first
}
