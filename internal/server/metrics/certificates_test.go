package metrics

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"maps"
	"testing"
	"time"

	"exchange/internal/config"
	"exchange/internal/logon"
	"exchange/internal/pemfile"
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
	cfg.Replication.Shown = new(logon.Certificate)
	read := certificateFigures(&cfg)
	expect := func(own float64, authority int64, chain ...[]byte) {
		t.Helper()
		cfg.Replication.Shown.InUse.Store(&logon.TLSFiles{Pair: tls.Certificate{Certificate: chain},
			Authority: pemfile.Certificates{{NotAfter: time.Unix(authority, 0)}}})
		got := map[string]float64{}
		for _, m := range read() {
			got[m.labels[1]] = m.value
		}
		if !maps.Equal(got, map[string]float64{"replication.tls_certificate": own, "replication.tls_authority": float64(authority)}) {
			t.Errorf("the certificates expire at %v", got)
		}
	}
	expect(1000, 5000, certificateUntil(t, 2000), certificateUntil(t, 1000)) // the intermediate certificate expires first
	expect(3000, 9000, certificateUntil(t, 3000))
}
