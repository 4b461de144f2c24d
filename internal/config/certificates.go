package config

import (
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"time"

	"exchange/internal/logon"
	"exchange/rdmaio"
	"exchange/rdmaio/tcp"
)

// certificateEndsSoon is how long before its expiry a certificate causes warnings. The alert in
// docs/monitoring has the same time.
const certificateEndsSoon = 21 * 24 * time.Hour

// TLSUse is one of the two uses of certificates: for clients, or between replicas.
type TLSUse struct {
	// Certificate and Authority are the names of the settings.
	Certificate, Authority string
	// Configured is false if the file names no certificate.
	Configured bool
	// Shown holds the files of a running replica. It is nil in a command.
	Shown *logon.Certificate
	Load  func() (*logon.TLSFiles, error)
	// Check returns the reason why the other side of a connection would refuse the files.
	Check func(*logon.TLSFiles) error
}

// ClientsTLS describes the certificate that clients see.
func (c *Config) ClientsTLS() TLSUse {
	g := &c.Gateway
	return TLSUse{"gateway.tls_certificate", "gateway.tls_client_authority", g.TLSCertificate != "",
		g.Shown, g.LoadTLS, checkForClients}
}

// MembersTLS describes the certificate that other replicas see.
func (c *Config) MembersTLS() TLSUse {
	r := &c.Replication
	return TLSUse{"replication.tls_certificate", "replication.tls_authority", r.TLSCertificate != "",
		r.Shown, r.LoadTLS, c.checkForMembers}
}

// checkForClients checks dates and uses. A replica does not know which authorities its clients
// trust, or by which name they reach it.
func checkForClients(f *logon.TLSFiles) error {
	own := f.Chain()[:1]
	if err := own.Verify(own, "", x509.ExtKeyUsageServerAuth); err != nil {
		return fmt.Errorf("gateway.tls_certificate: clients will refuse it: %w", err)
	}
	now := time.Now()
	valid := func(c *x509.Certificate) bool { return !now.Before(c.NotBefore) && !now.After(c.NotAfter) }
	if len(f.Authority) > 0 && !slices.ContainsFunc(f.Authority, valid) {
		return errors.New("gateway.tls_client_authority: it has expired or is not valid yet, so no client could log on")
	}
	return nil
}

// checkForMembers checks the signature, the dates and the name, for both ends of a connection.
func (c *Config) checkForMembers(f *logon.TLSFiles) error {
	name := tcp.MemberName(rdmaio.NodeID(c.ID), c.Cluster)
	for _, use := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
		if err := f.Authority.Verify(f.Chain(), name, use); err != nil {
			return fmt.Errorf("replication.tls_certificate: other replicas will refuse it: %w; it must be valid for %s "+
				"as a server and as a client, and be signed by replication.tls_authority", err, name)
		}
	}
	return nil
}

// Expiries has, by the name of a setting, the time at which the first of its certificates expires.
type Expiries map[string]time.Time

func (e Expiries) add(use TLSUse, f *logon.TLSFiles) {
	e[use.Certificate] = f.Chain().FirstExpiry()
	if len(f.Authority) > 0 {
		e[use.Authority] = f.Authority.FirstExpiry()
	}
}

// Warnings names the certificates that have expired, or will soon.
func (e Expiries) Warnings(now time.Time) (all []string) {
	for _, setting := range slices.Sorted(maps.Keys(e)) {
		end, verb := e[setting], "expires"
		if now.After(end) {
			verb = "has expired"
		}
		if end.Sub(now) < certificateEndsSoon {
			all = append(all, fmt.Sprintf("%s: a certificate %s at %s UTC", setting, verb, end.UTC().Format(time.DateTime)))
		}
	}
	return all
}

// ExpiriesInUse returns the expiry times of the certificates that a running replica has loaded.
func (c *Config) ExpiriesInUse() Expiries {
	e := Expiries{}
	for _, use := range []TLSUse{c.ClientsTLS(), c.MembersTLS()} {
		if use.Shown != nil && use.Shown.InUse.Load() != nil {
			e.add(use, use.Shown.InUse.Load())
		}
	}
	return e
}

// CheckCertificates reads the certificates' files. It returns why some cannot be used, and when the
// others expire.
func (c *Config) CheckCertificates() (faults []error, e Expiries) {
	e = Expiries{}
	for _, use := range []TLSUse{c.ClientsTLS(), c.MembersTLS()} {
		if !use.Configured {
			continue
		}
		files, err := use.Load()
		if err == nil {
			err = use.Check(files)
		}
		if err != nil {
			faults = append(faults, err)
		} else {
			e.add(use, files)
		}
	}
	return faults, e
}

// CheckTLSFiles returns an error if the content of a certificate's or a key's file would keep the
// replica from starting. A file that cannot be read is no error: it may be on another host, or be
// readable only for the replica's user.
func (c *Config) CheckTLSFiles() error {
	var refused []error
	for _, use := range []TLSUse{c.ClientsTLS(), c.MembersTLS()} {
		if !use.Configured {
			continue
		}
		if _, err := use.Load(); err != nil && !errors.As(err, new(*fs.PathError)) {
			refused = append(refused, err)
		}
	}
	return errors.Join(refused...)
}
