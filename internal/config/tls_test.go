package config

import (
	"strings"
	"testing"
)

func TestPortsWithoutTLSStayHere(t *testing.T) {
	for name, port := range map[string]struct {
		set   func(*Config, string)
		allow func(*Config)
	}{
		"ouch":    {func(c *Config, a string) { c.Members[0].OUCH = a }, func(c *Config) { c.Gateway.AllowPlain = true }},
		"itch":    {func(c *Config, a string) { c.Members[0].ITCH = a }, func(c *Config) { c.Feed.AllowPlain = true }},
		"glimpse": {func(c *Config, a string) { c.Members[0].Glimpse = a }, func(c *Config) { c.Feed.AllowPlain = true }},
		"http":    {func(c *Config, a string) { c.Members[0].HTTP = a }, func(c *Config) { c.Web.AllowPlain = true }},
	} {
		for address, good := range map[string]bool{"127.0.0.1:1": true, "[::1]:1": true, "localhost:1": true, "0.0.0.0:1": false, ":1": false, "192.0.2.1:1": false} {
			c := Default()
			port.set(&c, address)
			err := c.Check()
			if (err == nil) != good || err != nil && (!strings.Contains(err.Error(), name+" = ") || !strings.Contains(err.Error(), "allow_plain")) {
				t.Errorf("%s at %s: %v", name, address, err)
			}
			port.allow(&c)
			if c.Check() != nil {
				t.Errorf("%s at %s, and allowed by name: %v", name, address, c.Check())
			}
		}
	}
	for name, ask := range map[string]func(*Config){
		"ouch_tls": func(c *Config) { c.Members[0].OUCHTLS = "127.0.0.1:1" }, "itch_tls": func(c *Config) { c.Members[0].ITCHTLS = "127.0.0.1:1" },
		"glimpse_tls": func(c *Config) { c.Members[0].GlimpseTLS = "127.0.0.1:1" }, "http_tls": func(c *Config) { c.Members[0].HTTPTLS = "127.0.0.1:1" },
	} {
		c := Default()
		ask(&c)
		if err := c.Check(); err == nil || !strings.Contains(err.Error(), "without tls_certificate") {
			t.Errorf("%s without a certificate: %v", name, err)
		}
	}
}

func TestFIXWithoutTLSStaysHere(t *testing.T) {
	c := Default()
	for address, good := range map[string]bool{"127.0.0.1:1": true, "[::1]:1": true, "localhost:1": true, "0.0.0.0:1": false, ":1": false, "192.0.2.1:1": false} {
		c.Members[0].FIX = address
		if err := c.checkListening(); (err == nil) != good {
			t.Errorf("%s: %v", address, err)
		}
	}
	c.Gateway.AllowPlain = true
	if err := c.checkListening(); err != nil {
		t.Error(err)
	}
	c.Gateway.TLSAlways = true
	if err := c.checkListening(); err == nil {
		t.Error("TLS without a certificate is taken")
	}
}

func TestAConfigurationNeedsNoNameService(t *testing.T) {
	c := Default()
	c.Provider, c.Members = "tcp", nil
	for i, host := range []string{"r1.invalid", "r2.invalid", "r3.invalid"} {
		c.Members = append(c.Members, MemberAt(host, 9100, i+1))
	}
	c.Gateway.AllowPlain, c.Feed.AllowPlain, c.Web.AllowPlain, c.Replication.AllowPlain = true, true, true, true
	if err := c.Check(); err != nil {
		t.Error(err)
	}
}
