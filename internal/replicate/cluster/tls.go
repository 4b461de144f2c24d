package cluster

import (
	"crypto/ed25519"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"time"

	"exchange/rdmaio"
	"exchange/rdmaio/tcp"
)

// With replication_tls, only a holder of the cluster's secret can use the port replication. Each
// replica makes its certificates when it starts, so operators have none to copy or renew:
//
//  1. Each secret gives the key of a root authority, which all members derive alike.
//  2. Each root signs the replica's own authority. So while the secret changes, a peer that has
//     either secret accepts the replica.
//  3. The replica's authority signs the certificate with the member's name.

// keyRounds slows down guessing the secret from a certificate, which anybody who connects can get.
const keyRounds = 200_000

// TransportTLS returns the TLS settings for the port replication, or nil without replication_tls.
func (c *Config) TransportTLS() (_ *tls.Config, err error) {
	if !c.ReplicationTLS {
		return nil, nil
	}
	roots := x509.NewCertPool()
	own, err := c.certify(roots)
	if err != nil {
		return nil, fmt.Errorf("replication_tls: make this replica's certificate: %w", err)
	}
	return &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: roots, ClientCAs: roots,
		MinVersion: tls.VersionTLS13}, nil
}

// certify returns this replica's chain of certificates, and adds the root authorities to roots.
func (c *Config) certify(roots *x509.CertPool) (own tls.Certificate, err error) {
	public, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return own, err
	}
	root, authority, member := template("root", true), template("authority", true), template("member", false)
	member.DNSNames = []string{tcp.MemberName(rdmaio.NodeID(c.ID), c.Cluster)}
	leaf, err := sign(member, authority, public, key)
	if err != nil {
		return own, err
	}
	own = tls.Certificate{Certificate: [][]byte{leaf.Raw}, PrivateKey: key}
	for _, secret := range c.secrets() {
		seed, err := pbkdf2.Key(sha256.New, secret, []byte("replication of "+c.Cluster), keyRounds, ed25519.SeedSize)
		if err != nil {
			return own, err
		}
		rootKey := ed25519.NewKeyFromSeed(seed)
		trusted, err := sign(root, root, rootKey.Public(), rootKey)
		if err != nil {
			return own, err
		}
		signed, err := sign(authority, trusted, public, rootKey)
		if err != nil {
			return own, err
		}
		roots.AddCert(trusted)
		own.Certificate = append(own.Certificate, signed.Raw)
	}
	return own, nil
}

// template describes a certificate that never expires, so that no clock can stop replication.
func template(name string, isAuthority bool) *x509.Certificate {
	return &x509.Certificate{Subject: pkix.Name{CommonName: name}, IsCA: isAuthority, BasicConstraintsValid: true,
		NotBefore: time.Unix(0, 0), NotAfter: time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC)}
}

func sign(subject, issuer *x509.Certificate, public any, by ed25519.PrivateKey) (*x509.Certificate, error) {
	der, err := x509.CreateCertificate(rand.Reader, subject, issuer, public, by)
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(der)
}
