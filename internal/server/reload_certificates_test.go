package server

import (
	"crypto/tls"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"exchange/internal/config"
	"exchange/internal/logon"
)

func TestAReloadRenewsTheFilesForClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := config.Default()
		g := &cfg.Gateway
		g.TLSCertificate, g.TLSKey, _ = selfSigned(t, t.TempDir())
		g.TLSClientAuthority, g.Shown = g.TLSCertificate, new(logon.Certificate)
		port, err := g.TLS()
		if err != nil {
			t.Fatal(err)
		}
		r, fresh := &renewal{cfg: &cfg}, cfg
		certificate, key, trusting := selfSigned(t, t.TempDir())
		fresh.Gateway.TLSClientAuthority = certificate
		renewed, err := r.load(&fresh)
		if changed := r.take(renewed); err != nil || !slices.Equal(changed, []string{"gateway.tls_client_authority"}) {
			t.Fatalf("changed %v: %v", changed, err)
		}
		now, _ := port.GetConfigForClient(new(tls.ClientHelloInfo))
		if !now.ClientCAs.Equal(trusting.RootCAs) || now.ClientAuth != tls.RequireAndVerifyClientCert {
			t.Error("the open port does not ask for a certificate of the new authority")
		}

		time.Sleep(365 * 24 * time.Hour)
		if _, err := r.load(&fresh); err != nil {
			t.Errorf("the expired certificate in use stops a reload: %v", err)
		}
		fresh.Gateway.TLSCertificate, fresh.Gateway.TLSKey = certificate, key
		if _, err := r.load(&fresh); err == nil || !strings.Contains(r.status().NotRenewed, "expired") {
			t.Errorf("another expired certificate: %v, %+v", err, r.status())
		}
	})
}
