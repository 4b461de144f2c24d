package config

import (
	"strings"
	"testing"
)

func TestAccessThatCannotWork(t *testing.T) {
	for says, change := range map[string]func(*Config){
		"choose one of: members, none":    func(c *Config) { c.Access.HTTPAdministration = "off" },
		"member 3 has none; set admin":    func(c *Config) { c.Access.HTTPAdministration = AdministrationNone },
		"set replication.tls_certificate": func(c *Config) { c.Access.HTTPAdministration = AdministrationNone },
		"list the load balancers only":    func(c *Config) { c.Access.ProxyNetworks = []string{"::/0"} },
		`proxy_networks: "haproxy"`:       func(c *Config) { c.Access.ProxyNetworks = []string{"haproxy"} },
		"neither an address":              func(c *Config) { c.Access.MetricsNetworks = []string{"prometheus"} },
		"10.0.0.9 cannot reach member 1":  func(c *Config) { c.Access.MetricsNetworks = []string{"10.0.0.9"} },
	} {
		c := Default()
		change(&c)
		if err := c.Check(); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%v, want %q", err, says)
		}
	}
}

// Clients with rings have accounts on the replica's host.
func TestRingsWithoutTLSAreWarnedOf(t *testing.T) {
	c := Default()
	c.Gateway.Rings = "/run/exchange"
	warned := func() bool {
		return strings.Contains(strings.Join(c.Warnings(""), "\n"), "pose as a replica")
	}
	if !warned() {
		t.Error("no warning without TLS")
	}
	c.Replication.TLSCertificate = "own.pem"
	for i := range c.Members {
		c.Members[i].Admin = "127.0.0.1:9191"
	}
	if warned() {
		t.Error("a warning with TLS")
	}
}
