package cluster

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"testing"

	"exchange/rdmaio/tcp"
)

// handshake connects member 1 to member 2, as the transport tcp does.
func handshake(t *testing.T, caller, called Config) error {
	t.Helper()
	settings := func(c Config, id int) *tls.Config {
		c.Cluster, c.ID, c.ReplicationTLS = "kv", id, true
		secure, err := c.TransportTLS()
		if err != nil {
			t.Fatal(err)
		}
		secure.ServerName, secure.ClientAuth = tcp.MemberName(2, "kv"), tls.RequireAndVerifyClientCert
		return secure
	}
	l, err := tls.Listen("tcp", "127.0.0.1:0", settings(called, 2))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	accepted := make(chan error, 1)
	go func() {
		conn, err := l.Accept()
		if err == nil {
			err = conn.(*tls.Conn).Handshake()
			conn.Close()
		}
		accepted <- err
	}()
	conn, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_, err = io.ReadAll(tls.Client(conn, settings(caller, 1)))
	return errors.Join(err, <-accepted)
}

func TestMembersConnectOnlyWithACommonSecret(t *testing.T) {
	old, changing, changed := Config{Secret: "one"}, Config{Secret: "two", PreviousSecret: "one"}, Config{Secret: "two"}
	for _, c := range []struct {
		caller, called Config
		connects       bool
	}{
		{old, Config{Redis: Redis{Password: "one"}}, true},
		{old, changing, true}, {changing, old, true}, {changing, changed, true}, {changed, changing, true},
		{old, changed, false},
	} {
		if err := handshake(t, c.caller, c.called); (err == nil) != c.connects {
			t.Errorf("%q calls %q: %v", c.caller.secrets(), c.called.secrets(), err)
		}
	}
}
