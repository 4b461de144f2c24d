package cluster

import (
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"path/filepath"

	"exchange/internal/config"
	"exchange/internal/install"
	"exchange/internal/logon"

	"github.com/pelletier/go-toml/v2"
)

// With Options.Installed, the replicas run with the settings and certificates that `exchange config
// init` writes. One machine needs only other directories and ports. Each host's certificates are in
// a folder of the cluster's directory.

// install writes the hosts' certificates, and puts their settings into the base configuration.
func (c *Cluster) install() error {
	venue, err := os.MkdirTemp("", "venue-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(venue)
	var names []string
	for id := 1; id <= c.options.members()|1; id++ { // install.Create needs an odd number
		names = append(names, ownAddress(id))
	}
	hosts, err := install.Create(venue, names, []string{sharedHost})
	if err != nil {
		return err
	}
	for _, h := range hosts {
		if err := c.copyCertificates(h); err != nil {
			return err
		}
		c.lastHosts.Store(h.ID, c.hostOf(h.ID))
	}
	text, err := os.ReadFile(filepath.Join(hosts[0].Folder, filepath.Base(hosts[0].ConfigFile())))
	if err != nil {
		return err
	}
	c.base.Members = nil
	if err := toml.Unmarshal(text, &c.base); err != nil {
		return err
	}
	c.base.Dir = c.dir
	c.useCertificates(&c.base)
	return c.useTLS()
}

// useTLS lets the cluster's client log in at the ports admin as a replica does, and makes the
// clients for orders trust the authority.
func (c *Cluster) useTLS() error {
	files, err := c.base.Replication.LoadTLS()
	if err != nil {
		return err
	}
	c.client.LogIn("", "", c.base.InnerTLSWith(func() *logon.TLSFiles { return files }))
	// With small records, a client would need several writes for one batch of orders.
	c.ordersTLS = &tls.Config{RootCAs: files.Authority.Pool(), DynamicRecordSizingDisabled: true}
	return nil
}

func hostFolder(id int) string { return fmt.Sprint("host-", id) }

func (c *Cluster) copyCertificates(h install.Host) error {
	entries, err := os.ReadDir(h.Folder)
	if err != nil {
		return err
	}
	texts := map[string][]byte{}
	for _, e := range entries {
		if filepath.Ext(e.Name()) == ".toml" {
			continue
		}
		texts[filepath.Join(hostFolder(h.ID), e.Name())], err = os.ReadFile(filepath.Join(h.Folder, e.Name()))
		if err != nil {
			return err
		}
	}
	return c.WriteFiles(texts)
}

// useCertificates points a replica's configuration at its host's folder.
func (c *Cluster) useCertificates(own *config.Config) {
	folder := filepath.Join(c.dir, hostFolder(own.ID))
	r, g := &own.Replication, &own.Gateway
	r.TLSCertificate = filepath.Join(folder, fmt.Sprintf("replica-%d.pem", own.ID))
	r.TLSKey = filepath.Join(folder, fmt.Sprintf("replica-%d.key", own.ID))
	for _, path := range []*string{&r.TLSAuthority, &g.TLSCertificate, &g.TLSKey} {
		*path = filepath.Join(folder, filepath.Base(*path))
	}
}

// moveInstalled gives the members the ports above a base, and returns their addresses. A port that
// the files do not open stays closed, and one on 127.0.0.1 stays there.
func (c *Cluster) moveInstalled(base int) (addresses []string) {
	c.places = nil
	for _, m := range c.base.Members {
		// The index is the decade. TLS takes the decades of MoldUDP64, and the last one.
		for decade, address := range []*string{&m.FIX, &m.OUCH, &m.ITCH, &m.ITCHTLS, &m.Glimpse, &m.HTTP, &m.HTTPTLS,
			&m.Replication, &m.Admin, &m.GlimpseTLS} {
			if *address == "" {
				continue
			}
			host, _, _ := net.SplitHostPort(*address)
			if host != sharedHost {
				host = c.hostOf(m.ID)
			}
			*address = net.JoinHostPort(host, fmt.Sprint(base+10*decade+m.ID))
			addresses = append(addresses, *address)
		}
		c.places = append(c.places, m)
	}
	return addresses
}
