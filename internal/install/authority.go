package install

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	"exchange/internal/pemfile"
)

const (
	authorityStem = "authority"

	day             = 24 * time.Hour
	authorityLife   = 3650 * day
	certificateLife = 730 * day
	// backdating lets a host whose clock is behind accept a new certificate.
	backdating = day
)

// authority signs the certificates of a cluster.
type authority struct {
	certificate *x509.Certificate
	key         crypto.PrivateKey
	// trusted has the certificates in the authority's file, as PEM. It never has a key, even if
	// that file does.
	trusted []byte
}

// ensureAuthority makes the directory and an authority, unless a file of an authority is there.
func ensureAuthority(dir string) error {
	stem := filepath.Join(dir, authorityStem)
	if exists(stem+".pem") || exists(stem+".key") {
		return nil
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	// The random part tells two authorities apart while a cluster changes from one to the other.
	return writePair(stem, nil, &x509.Certificate{
		Subject:  pkix.Name{CommonName: "exchange authority " + rand.Text()[:8]},
		NotAfter: time.Now().Add(authorityLife),
		KeyUsage: x509.KeyUsageCertSign, IsCA: true, MaxPathLenZero: true,
	})
}

func loadAuthority(dir string) (*authority, error) {
	stem := filepath.Join(dir, authorityStem)
	pair, err := pemfile.ReadPair(stem+".pem", stem+".key")
	if err != nil {
		return nil, fmt.Errorf("read the authority: %w; put its authority.pem and authority.key into %s", err, dir)
	}
	if !pair.Leaf.IsCA || time.Now().After(pair.Leaf.NotAfter) {
		return nil, fmt.Errorf("%s.pem has expired or is no authority; make a new one with another --out", stem)
	}
	a := &authority{certificate: pair.Leaf, key: pair.PrivateKey}
	for _, certificate := range pair.Certificate {
		a.trusted = append(a.trusted, asPEM("CERTIFICATE", certificate)...)
	}
	return a, nil
}

// issue writes a certificate for DNS names and IP addresses, with a new key.
func (a *authority) issue(stem string, names []string, uses ...x509.ExtKeyUsage) error {
	template := &x509.Certificate{
		Subject:  pkix.Name{CommonName: filepath.Base(stem)},
		NotAfter: time.Now().Add(certificateLife),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: uses,
	}
	for _, name := range names {
		if ip := net.ParseIP(name); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, name)
		}
	}
	return writePair(stem, a, template)
}

// writePair writes a new key to stem.key, and its certificate to stem.pem. Without a signer, the
// certificate signs itself.
func writePair(stem string, signer *authority, template *x509.Certificate) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	template.NotBefore = time.Now().Add(-backdating)
	template.BasicConstraintsValid = true
	if signer == nil {
		signer = &authority{certificate: template, key: key}
	}
	certificate, err := x509.CreateCertificate(rand.Reader, template, signer.certificate, key.Public(), signer.key)
	if err != nil {
		return fmt.Errorf("sign %s.pem: %w", stem, err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	if err := replace(stem+".key", asPEM("PRIVATE KEY", private)); err != nil {
		return err
	}
	return replace(stem+".pem", asPEM("CERTIFICATE", certificate))
}

func asPEM(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}
