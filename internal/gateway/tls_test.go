package gateway

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"exchange/ouch"
	"exchange/ouch/soupbin"
)

// certificates writes an authority, a server's and a client's certificate, and gives the client's
// configuration.
func certificates(t *testing.T, dir, client string) (authority string, with, without *tls.Config) {
	t.Helper()
	key := func() *ecdsa.PrivateKey {
		k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		return k
	}
	write := func(name, kind string, der []byte) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	now := time.Now()
	root := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "authority"}, NotBefore: now.Add(-time.Hour), NotAfter: now.Add(time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}
	rootKey := key()
	rootDER, err := x509.CreateCertificate(rand.Reader, root, root, &rootKey.PublicKey, rootKey)
	if err != nil {
		t.Fatal(err)
	}
	authority = write("authority.pem", "CERTIFICATE", rootDER)
	made := func(name string, serial int64) tls.Certificate {
		leaf := &x509.Certificate{SerialNumber: big.NewInt(serial), Subject: pkix.Name{CommonName: name}, NotBefore: now.Add(-time.Hour), NotAfter: now.Add(time.Hour),
			IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth}}
		k := key()
		der, err := x509.CreateCertificate(rand.Reader, leaf, root, &k.PublicKey, rootKey)
		if err != nil {
			t.Fatal(err)
		}
		keyDER, err := x509.MarshalECPrivateKey(k)
		if err != nil {
			t.Fatal(err)
		}
		write(name+".pem", "CERTIFICATE", der)
		write(name+".key", "EC PRIVATE KEY", keyDER)
		return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: k}
	}
	made("venue", 2)
	pool := x509.NewCertPool()
	parsed, err := x509.ParseCertificate(rootDER)
	if err != nil {
		t.Fatal(err)
	}
	pool.AddCert(parsed)
	with = &tls.Config{RootCAs: pool, Certificates: []tls.Certificate{made(client, 3)}}
	return authority, with, &tls.Config{RootCAs: pool}
}

func TestOUCHOverTLS(t *testing.T) {
	dir := t.TempDir()
	authority, with, without := certificates(t, dir, "client-one")
	v := openVenue(t, nil, func(c *Config) {
		c.OUCHTLS = "127.0.0.1:0"
		c.OUCH = "127.0.0.1:0"
		c.Gateway.TLSCertificate, c.Gateway.TLSKey = filepath.Join(dir, "venue.pem"), filepath.Join(dir, "venue.key")
		c.Gateway.TLSClientAuthority = authority
		c.OUCHAccounts[0].Certificate = "client-one"
		c.OUCHAccounts[1].Certificate = "client-two"
	})
	// login gives the answer to a login: A, J and the reason, or nothing.
	login := func(username, password string, secure *tls.Config) string {
		l := v.e.ouch.ports[0]
		if secure != nil {
			l = v.e.ouch.ports[1]
		}
		conn, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		if secure != nil {
			secure = secure.Clone()
			secure.ServerName = "127.0.0.1"
			conn = tls.Client(conn, secure)
		}
		defer conn.Close()
		_ = conn.SetDeadline(time.Now().Add(time.Minute))
		soup := soupbin.MakeClient(soupbin.Session{}, 1)
		if _, err := conn.Write(soup.Login(nil, username, password, 0)); err != nil {
			return ""
		}
		var in []byte
		for buf := make([]byte, 1<<10); ; {
			n, err := conn.Read(buf)
			in = append(in, buf[:n]...)
			for {
				e, used, bad := soup.Receive(in, 0)
				switch {
				case bad != nil:
					t.Fatal(bad)
				case used > 0 && e.Kind == soupbin.LoginWasAccepted:
					return "A"
				case used > 0 && e.Kind == soupbin.LoginWasRejected:
					return "J" + string(e.Reason)
				}
				if used == 0 {
					break
				}
				in = in[used:]
			}
			if err != nil {
				return ""
			}
		}
	}
	for _, c := range []struct {
		what, username, password string
		secure                   *tls.Config
		answer                   string
	}{
		{"its own certificate", "OUCH1", "change-me1", with, "A"}, {"another's certificate", "OUCH2", "change-me2", with, "JA"},
		{"no certificate", "OUCH1", "change-me1", without, ""}, {"no TLS", "OUCH1", "change-me1", nil, "JA"},
		{"a wrong password", "OUCH1", "change-me2", with, "JA"},
	} {
		if got := login(c.username, c.password, c.secure); got != c.answer {
			t.Errorf("%s: the login is answered %q, want %q", c.what, got, c.answer)
		}
	}
	// TLS to the port without it, and the other way round, come to nothing, and the port goes on.
	for i, l := range v.e.ouch.ports {
		conn, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		if i == 0 {
			_ = conn.SetDeadline(time.Now().Add(time.Minute))
			if err := tls.Client(conn, with).Handshake(); err == nil {
				t.Error("the port without TLS speaks it")
			}
		} else {
			_, _ = conn.Write([]byte("no TLS at all, and long enough to be seen as that"))
		}
		conn.Close()
	}
	r := &reader{t: t, soup: soupbin.MakeClient(soupbin.Session{}, 1)}
	conn, err := tls.Dial("tcp", v.e.ouch.ports[1].Addr().String(), with)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	r.login(conn)
	r.read(func(uint64, *ouch.Report) bool { return true })
	_, _ = conn.Write(orderPackets(1, 100))
	r.read(func(_ uint64, rep *ouch.Report) bool { return rep.Type == ouch.Canceled && rep.UserRefNum == 100 })
}
