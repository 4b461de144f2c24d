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

func TestOpenAdministrationIsWarnedOf(t *testing.T) {
	for _, c := range []struct {
		http, administration string
		warned               bool
	}{
		{"127.0.0.1:9151", AdministrationMembers, false}, {"10.0.0.1:9151", AdministrationMembers, true},
		{":9151", AdministrationMembers, true}, {"10.0.0.1:9151", AdministrationNone, false},
	} {
		cfg := Default()
		cfg.Members[0].HTTP, cfg.Access.HTTPAdministration = c.http, c.administration
		all := strings.Join(cfg.Warnings(""), "\n")
		if warned := strings.Contains(all, "http_public") && strings.Contains(all, "http_administration"); warned != c.warned {
			t.Errorf("%+v: %s", c, all)
		}
	}
}

// Clients with rings have accounts on the replica's host.
func TestRingsAreWarnedOf(t *testing.T) {
	c := Default()
	c.Gateway.Rings = "/run/exchange"
	expect := func(want string) {
		t.Helper()
		if _, advice := c.OpenAdministration(); !strings.Contains(advice, want) || want == "" && advice != "" {
			t.Errorf("the advice is %q, want %q", advice, want)
		}
	}
	expect("strict = true")
	c.Strict = true
	expect("replication.tls_*")
	c.Replication.TLSCertificate = "own.pem"
	for i := range c.Members {
		c.Members[i].Admin = "127.0.0.1:9191"
	}
	expect("")
}
