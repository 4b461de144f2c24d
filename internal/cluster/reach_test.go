package cluster

import (
	"crypto/tls"
	"errors"
	"fmt"
	"testing"

	"exchange/internal/config"
)

// apartHosts has members 1, 2 and 4 on hosts of their own, with plain ports only on loopback.
func apartHosts() *config.Config {
	cfg := &config.Config{ID: 2}
	for _, id := range []int{1, 2, 4} {
		m := config.MemberAt("127.0.0.1", 9100, id)
		secure := config.MemberAt(fmt.Sprint("h", id), 9200, id)
		m.Replication, m.FIXTLS, m.ITCHTLS, m.HTTPTLS = secure.Replication, secure.FIX, secure.ITCH, secure.HTTP
		cfg.Members = append(cfg.Members, m)
	}
	return cfg
}

func TestAClientGetsOnlyPortsThatItCanReach(t *testing.T) {
	trusted, flags := &tls.Config{ServerName: "trusted"}, &tls.Config{ServerName: "flags"}
	same := func(*config.Config) {}
	always := func(c *config.Config) {
		c.Gateway.TLSAlways = true
		for i := range c.Members {
			c.Members[i].FIX, c.Members[i].FIXTLS = "0.0.0.0:9100", ""
		}
	}
	oneHost := func(c *config.Config) {
		for i, m := range c.Members {
			c.Members[i] = config.MemberAt("127.0.0.1", 9100, m.ID)
			c.Members[i].ITCHTLS = "127.0.0.1:1"
		}
	}
	for _, c := range []struct {
		change     func(*config.Config)
		service    Service
		given      *tls.Config
		enough     int
		unreadable error
		want       string
	}{
		{same, ITCH, nil, 3, nil, "[h1:9221 h2:9222 h4:9224] trusted"},
		{same, ITCH, flags, 3, nil, "[h1:9221 h2:9222 h4:9224] flags"},
		{same, ITCH, nil, 3, errors.New("no access"), "[127.0.0.1:9122] plain"},
		{same, Glimpse, nil, 3, nil, "[127.0.0.1:9142] plain"},
		{same, FIX, nil, 1, nil, "[127.0.0.1:9102] plain"},
		{same, FIX, nil, 3, nil, "[h1:9201 h2:9202 h4:9204] trusted"},
		{always, FIX, nil, 1, nil, "[h1:9100 0.0.0.0:9100 h4:9100] trusted"},
		{oneHost, ITCH, nil, 3, nil, "[127.0.0.1:9121 127.0.0.1:9122 127.0.0.1:9124] plain"},
	} {
		cfg := apartHosts()
		c.change(cfg)
		f := SeenFrom(cfg, &cfg.Members[1], func() (*tls.Config, error) { return trusted, c.unreadable })
		route, err := f.Route(c.service, c.given, c.enough)
		speaks := "plain"
		if route.TLS != nil {
			speaks = route.TLS.ServerName
		}
		if got := fmt.Sprint(f.Addresses(route.Port), " ", speaks); got != c.want || err != nil {
			t.Errorf("got %s, %v; want %s", got, err, c.want)
		}
	}
}

func TestOtherHostsAreAskedForProductsOverTLS(t *testing.T) {
	cfg := apartHosts()
	got := fmt.Sprint(SeenFrom(cfg, &cfg.Members[1], nil).Addresses(Replica.HTTPAddress))
	if want := "[https://h1:9251 127.0.0.1:9152 https://h4:9254]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
