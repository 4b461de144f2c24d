//go:build long

package endtoend

import (
	"crypto/tls"
	"math/big"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"exchange/internal/config"
)

// SIGHUP takes over what can change, and names what cannot. With a wrong file everything stays as
// it was. SIGTERM has a leader hand over before it stops.
func TestSignalsOfAReplica(t *testing.T) {
	dir := t.TempDir()
	certificates(t, dir, "ca", "first", "second")
	s := newServed(t, func(c *config.Config) {
		c.Gateway.TLSCertificate, c.Gateway.TLSKey = filepath.Join(dir, "first.pem"), filepath.Join(dir, "first.key")
		for i := range c.Members {
			_, port, _ := strings.Cut(c.Members[i].Replication, ":")
			c.Members[i].HTTPTLS = "127.0.0.9:" + port // another address, so the port is free there
		}
	})
	s.startAll()
	leader := s.whole()
	shown := func() *big.Int {
		t.Helper()
		c := s.cfg[leader]
		m, _ := c.Member(leader)
		conn, err := tls.Dial("tcp", m.HTTPTLS, &tls.Config{InsecureSkipVerify: true}) // the serial number is what counts
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		return conn.ConnectionState().PeerCertificates[0].SerialNumber
	}
	first := shown()

	c := s.cfg[leader]
	c.LogLevel, c.Limits.InboxCommands = "debug", 2*c.Limits.InboxCommands
	c.Gateway.TLSCertificate, c.Gateway.TLSKey = filepath.Join(dir, "second.pem"), filepath.Join(dir, "second.key")
	s.write(leader, c)
	s.signal(leader, syscall.SIGHUP)
	s.log[leader].wait(t, "configuration reloaded", 1)
	for _, want := range []string{`"changed":["gateway.tls_certificate","gateway.tls_key","log_level"]`, `"need_restart":["limits.inbox_commands"]`} {
		if !strings.Contains(s.log[leader].String(), want) {
			t.Errorf("the log does not have %s", want)
		}
	}
	if second := shown(); second.Cmp(first) == 0 {
		t.Error("the port shows the old certificate")
	}

	c.LogLevel = "loud"
	s.write(leader, c)
	s.signal(leader, syscall.SIGHUP)
	s.log[leader].wait(t, "the old settings stay in effect", 1)
	if status, said := s.ask(leader, "/readyz?role=leader"); status != 200 || !strings.HasPrefix(said, "leader") {
		t.Errorf("after a wrong file: %d %s", status, said)
	}

	// Another cluster's file does not take effect.
	c.LogLevel, c.Cluster = "debug", "staging"
	s.write(leader, c)
	s.signal(leader, syscall.SIGHUP)
	s.log[leader].wait(t, "put the right file back", 1)
	if n := strings.Count(s.log[leader].String(), "configuration reloaded"); n != 1 {
		t.Errorf("the replica has reloaded %d files, want only the first", n)
	}

	s.signal(leader, syscall.SIGTERM)
	if err := s.wait(leader); err != nil {
		t.Errorf("it ends with %v", err)
	}
	next := s.leader(leader)
	if n, _ := figure(s.scrape(next), "exchange_leader_changes_total", "handed_over"); n != 1 {
		t.Errorf("replica %d saw %v leaders hand over, want 1", next, n)
	}
}
