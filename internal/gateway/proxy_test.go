package gateway

import (
	"crypto/tls"
	"io"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/logon"
)

// behindProxy opens a venue for which this host is a proxy.
func behindProxy(t *testing.T, log *notes, change func(*Config)) *venue {
	return openVenue(t, log, func(c *Config) {
		c.Proxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}
		change(c)
	})
}

// callFor connects as a proxy does for a client.
func (v *venue) callFor(sender, client string) *fixCaller {
	c := v.call(sender, nil)
	_, _ = io.WriteString(c.conn, "PROXY TCP4 "+client+" 127.0.0.1 40000 9101\r\n")
	return c
}

const proxyLogon = fixLogon + "553=me|554=secret-word|"

func withPassword(s *logon.FIXSession) {
	s.Username, s.PasswordHash = "me", logon.HashPassword("secret-word", logon.PassingHashCost)
}

func TestRulesAboutAddressesUseTheClientOfAProxy(t *testing.T) {
	onBothMachines(t, func(t *testing.T) {
		var log notes
		v := behindProxy(t, &log, func(c *Config) {
			withPassword(&c.FIXSessions[0])
			withPassword(&c.FIXSessions[1])
			c.FIXSessions[0].Networks, c.Gateway.MaxPerAddress = []string{"192.0.2.7"}, 1
		})
		direct, elsewhere := v.call("CLIENT2", nil), v.callFor("CLIENT1", "192.0.2.8")
		for _, c := range []*fixCaller{direct, elsewhere} {
			c.send("A", proxyLogon)
			c.refused()
		}
		for _, c := range []struct{ sender, client, answer string }{
			{"CLIENT1", "192.0.2.7", "35=A"},
			{"CLIENT2", "192.0.2.7", "35=5"}, // one connection too many of this address
			{"CLIENT2", "192.0.2.9", "35=A"},
		} {
			caller := v.callFor(c.sender, c.client)
			caller.send("A", proxyLogon)
			caller.expect(c.answer)
		}
		await(t, "the log names the missing header, and the refused client", func() bool {
			return strings.Contains(log.String(), "PROXY header") && strings.Contains(log.String(), `"address":"192.0.2.8"`)
		})
	})
}

func TestAProxyOpensNoSessionWithoutCredentials(t *testing.T) {
	v := behindProxy(t, nil, func(c *Config) { c.Gateway.AllowNoCredentials = false })
	unnamed := v.call("CLIENT1", nil)
	_, _ = io.WriteString(unnamed.conn, "PROXY UNKNOWN\r\n")
	for _, c := range []*fixCaller{unnamed, v.callFor("CLIENT1", "127.0.0.1"), v.callFor("CLIENT1", "192.0.2.7")} {
		c.send("A", fixLogon)
		c.expect("35=5", "58="+errNoCredentials.Error())
	}
}

func TestTLSFollowsTheHeaderOfAProxy(t *testing.T) {
	dir := t.TempDir()
	certificates(t, dir, "client-one")
	v := behindProxy(t, nil, func(c *Config) {
		withPassword(&c.FIXSessions[0])
		c.Gateway.TLSAlways = true
		c.Gateway.TLSCertificate, c.Gateway.TLSKey = filepath.Join(dir, "venue.pem"), filepath.Join(dir, "venue.key")
	})
	c := v.callFor("CLIENT1", "192.0.2.7")
	c.conn = tls.Client(c.conn, &tls.Config{InsecureSkipVerify: true})
	c.send("A", proxyLogon)
	c.expect("35=A")
}
