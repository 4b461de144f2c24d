package server

import (
	"crypto/tls"
	"net"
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

// Member 2 accepts connections, and is silent. Later its port is closed.
func TestNewFilesForReplicasWaitForALateMember(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	cfg := config.Default()
	cfg.ID, cfg.Members = 1, []config.Member{{ID: 1}, {ID: 2, Admin: l.Addr().String()}}
	own := &cfg.Replication
	own.TLSCertificate, own.TLSKey, _ = selfSigned(t, t.TempDir())
	own.TLSAuthority, own.Shown = own.TLSCertificate, new(logon.Certificate)
	old, err := own.LoadTLS()
	if err != nil {
		t.Fatal(err)
	}
	own.Shown.InUse.Store(old)
	r, next := &renewal{cfg: &cfg}, *old
	r.take(renewedFiles{members: &next})
	if own.Shown.InUse.Load() != old || !strings.Contains(r.whyNot(), "replica 2 has not answered yet") {
		t.Fatalf("the late member is not awaited: %q", r.whyNot())
	}
	l.Close()
	r.conclude(r.try(&next, r.late), false)
	if own.Shown.InUse.Load() != &next {
		t.Errorf("a member that is down delays the new files: %q", r.whyNot())
	}

	cfg.Members = append(cfg.Members, config.Member{ID: 3})
	withMajority := trial{files: new(next)}
	withMajority.by[handshakeLate], withMajority.by[handshakeAccepted] = 0b010, 0b100
	own.Shown.Next.Store(withMajority.files)
	r.conclude(withMajority, true)
	if own.Shown.InUse.Load() != withMajority.files {
		t.Errorf("a frozen member parts the replica from a majority that has the new files: %q", r.whyNot())
	}
}
