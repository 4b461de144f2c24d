package config

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"testing"
)

func TestLoopbackName(t *testing.T) {
	lookup := func(_ context.Context, name string) ([]netip.Addr, error) {
		known := map[string]string{"self": "127.0.1.1", "localhost": "127.0.0.1", "far": "192.0.2.2", "near": "192.0.2.1"}
		if name == "both" {
			return []netip.Addr{netip.MustParseAddr("2001:db8::1"), netip.MustParseAddr("::ffff:127.0.1.1")}, nil
		}
		if at, is := known[name]; is {
			name = at
		}
		at, err := netip.ParseAddr(name)
		if err != nil {
			return nil, errors.New("no such host")
		}
		return []netip.Addr{at}, nil
	}
	for hosts, want := range map[string]struct{ found, cutOff bool }{
		"self far far":        {true, true},
		"self self 192.0.2.3": {true, true},
		"both far far":        {true, true},
		"self":                {true, false},
		"self down down":      {true, false},
		"self self self":      {},
		"self localhost ::1":  {},
		"near far far":        {},
		"localhost":           {},
		"127.0.0.1 far far":   {},
	} {
		c := Config{ID: 1}
		for i, host := range strings.Fields(hosts) {
			m := MemberAt(host, 9100, i+1)
			m.HTTP = MemberAt("127.0.0.1", 9100, i+1).HTTP // as config init writes it
			c.Members = append(c.Members, m)
		}
		found, advice, cutOff := c.LoopbackName(lookup)
		if strings.Contains(found, "127.0.1.1") != want.found || strings.Contains(advice, "/etc/hosts") != want.found ||
			cutOff != want.cutOff {
			t.Errorf("%s: got %q, %q, %v", hosts, found, advice, cutOff)
		}
	}
}
