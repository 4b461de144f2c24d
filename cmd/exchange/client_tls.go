package main

import (
	"crypto/x509"

	"exchange/internal/config"
	"exchange/internal/pemfile"
)

// authorityForClients returns the file of the replicas' authority, if that authority has also
// signed the certificate for clients. Otherwise the system's authorities apply, and it returns "".
func authorityForClients(configFile string) string {
	cfg, err := config.Load(configFile)
	if err != nil {
		return ""
	}
	authority, err := pemfile.ReadCertificates(cfg.Replication.TLSAuthority)
	if err != nil {
		return ""
	}
	shown, err := pemfile.ReadCertificates(cfg.Gateway.TLSCertificate)
	if err != nil || authority.Verify(shown, "", x509.ExtKeyUsageServerAuth) != nil {
		return ""
	}
	return cfg.Replication.TLSAuthority
}
