package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestSecrets(t *testing.T) {
	for _, c := range []struct {
		cfg  Config
		want []string
	}{
		{Config{}, nil},
		{Config{Secret: "s", Redis: Redis{Password: "p"}}, []string{"s"}},
		{Config{PreviousSecret: "old", Redis: Redis{Password: "p"}}, []string{"p", "old"}},
		{Config{Redis: Redis{Settings: []string{"requirepass p"}}}, nil},
	} {
		if got := c.cfg.secrets(); !slices.Equal(got, c.want) {
			t.Errorf("%+v: %q", c.cfg, got)
		}
	}
	if (&Config{PreviousSecret: "old"}).checkSecrets() == nil {
		t.Error("previous_secret alone is accepted")
	}
}

func TestOtherHostsNeedASecretAndAPassword(t *testing.T) {
	const noSecret, noPassword, noLogins = "secret is not set", "set password", "allow_no_credentials = true"
	const noTLS = "replication_tls = true"
	local, far := MembersAt([]string{"127.0.0.1"}, 6400)[0], MembersAt([]string{"10.0.0.1"}, 6400)[0]
	settings := func(lines ...string) Config { return Config{Redis: Redis{Settings: lines}} }
	for _, c := range []struct {
		application string
		cfg         Config
		member      Member
		says        string
	}{
		{"redis", settings("maxmemory 1gb"), local, ""},
		{"kv", Config{}, Member{Clients: "localhost:1", State: "[::1]:2"}, ""},
		{"redis", settings("maxmemory 1gb\n RequirePass\tp"), local, noSecret},
		{"redis", settings("user default off"), local, noSecret},
		{"redis", settings("include more.conf"), local, noSecret},
		{"redis", Config{Redis: Redis{ClientCA: "ca.pem"}}, local, noSecret},
		{"kv", Config{}, Member{State: "db1:2"}, noSecret},
		{"kv", Config{}, Member{Replication: ":3"}, noSecret},
		{"kv", Config{AllowNoCredentials: true}, far, noSecret},
		{"redis", Config{Secret: "s"}, Member{Clients: "0.0.0.0:1"}, noPassword},
		{"redis", Config{Secret: "s"}, Member{Sentinel: "10.0.0.1:4"}, noPassword},
		{"redis", Config{Secret: "s", Redis: Redis{ClientCA: "ca.pem"}}, far, noPassword},
		{"redis", Config{Secret: "s", AllowPlain: true, Redis: Redis{ClientCA: "ca.pem", Certificate: "own.pem"}}, far, ""},
		{"redis", Config{Redis: Redis{Password: "p"}}, far, noTLS},
		{"redis", Config{Provider: "verbs", Redis: Redis{Password: "p"}}, far, noTLS},
		{"redis", Config{Provider: "shm", Redis: Redis{Password: "p"}}, far, ""},
		{"redis", Config{ReplicationTLS: true, Redis: Redis{Password: "p"}}, far, ""},
		{"memcached", Config{Redis: Redis{Password: "p"}}, far, noLogins},
		{"kv", Config{Secret: "s"}, far, noLogins},
		{"memcached", Config{Secret: "s", AllowNoCredentials: true, ReplicationTLS: true}, far, ""},
	} {
		err := c.cfg.CheckAccess(c.application, c.member)
		if (err == nil) != (c.says == "") || !strings.Contains(fmt.Sprint(err), c.says) {
			t.Errorf("%s with %+v at %+v: %v", c.application, c.cfg, c.member, err)
		}
	}
}
