package metrics

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"maps"
	"os"
	"path/filepath"
	"testing"
	"time"

	"exchange/internal/config"
	"exchange/internal/logon"
)

// certificateUntil returns a certificate in DER encoding that expires at a Unix time.
func certificateUntil(t *testing.T, at int64) []byte {
	public, key, _ := ed25519.GenerateKey(rand.Reader)
	c := &x509.Certificate{NotAfter: time.Unix(at, 0)}
	der, err := x509.CreateCertificate(rand.Reader, c, c, public, key)
	if err != nil {
		t.Fatal(err)
	}
	return der
}

func TestTheCertificatesInUseExpire(t *testing.T) {
	cfg := config.Default()
	if all := certificateFigures(&cfg)(); len(all) > 0 {
		t.Errorf("without TLS there is %v", all)
	}
	cfg.Gateway.Shown, cfg.Replication.TLSAuthority = new(logon.Certificate), filepath.Join(t.TempDir(), "ca.pem")
	writeAuthority := func(at int64) {
		text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificateUntil(t, at)})
		if err := os.WriteFile(cfg.Replication.TLSAuthority, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	writeAuthority(5000)
	read := certificateFigures(&cfg)
	expect := func(gateway float64) {
		t.Helper()
		got := map[string]float64{}
		for _, m := range read() {
			got[m.labels[1]] = m.value
		}
		if !maps.Equal(got, map[string]float64{"gateway.tls_certificate": gateway, "replication.tls_authority": 5000}) {
			t.Errorf("the certificates expire at %v", got)
		}
	}
	cfg.Gateway.Shown.Replace(tls.Certificate{Certificate: [][]byte{certificateUntil(t, 2000), certificateUntil(t, 1000)}})
	expect(1000) // the intermediate certificate expires first
	cfg.Gateway.Shown.Replace(tls.Certificate{Certificate: [][]byte{certificateUntil(t, 3000)}})
	writeAuthority(9000) // a new CA certificate is not used until a restart
	expect(3000)
}
