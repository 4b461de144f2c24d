package config

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

func TestPlainReplicationBetweenHostsIsWarnedOf(t *testing.T) {
	for address, want := range map[string]bool{"127.0.0.1:9171": false, "10.0.0.1:9171": true} {
		c := Default()
		c.Provider, c.Replication.AllowPlain, c.Members[0].Replication = "tcp", true, address
		all := strings.Join(c.Warnings(""), "\n")
		if strings.Contains(all, "replication.allow_plain: whoever reaches "+address) != want {
			t.Errorf("%s: %s", address, all)
		}
	}
}

func TestVerbsWithoutTLSIsWarnedOf(t *testing.T) {
	const unused = "replication.tls_certificate: the transport verbs does not use it"
	for _, c := range []struct{ provider, address, certificate, want string }{
		{"verbs", "10.0.0.1:9171", "r.pem", unused},
		{"verbs", "127.0.0.1:9171", "r.pem", unused},
		{"verbs", "10.0.0.1:9171", "", "replication: the transport verbs has no TLS"},
		{"verbs", "127.0.0.1:9171", "", ""},
		{"tcp", "10.0.0.1:9171", "r.pem", ""},
	} {
		cfg := Default()
		cfg.Provider, cfg.Replication.TLSCertificate = c.provider, c.certificate
		cfg.Members[0].Replication, cfg.Members[0].Admin = c.address, "10.0.0.1:9191"
		all := strings.Join(cfg.Warnings(""), "\n")
		if !strings.Contains(all, c.want) || strings.Contains(all, "has no TLS") != (c.want != "") {
			t.Errorf("%+v: %s", c, all)
		}
	}
}

func TestAFollowerNapWithoutEffectIsWarnedOf(t *testing.T) {
	for _, provider := range []string{"tcp", "shm"} {
		for _, nap := range []Duration{defaultFollowerNap, 2 * defaultFollowerNap} {
			c := Default()
			c.Provider, c.FollowerNap = provider, nap
			all := strings.Join(c.Warnings(""), "\n")
			want := provider == "tcp" && nap != defaultFollowerNap && runtime.GOOS == "linux"
			if strings.Contains(all, "follower_nap has no effect") != want {
				t.Errorf("%s, %v: %s", provider, nap, all)
			}
		}
	}
}

// A service's configuration belongs to root and is read by the service's group, in a directory that
// is closed to others: chmod 600 would keep the service from starting.
func TestReadableByOthers(t *testing.T) {
	root := os.Geteuid() == 0
	for _, c := range []struct {
		directory, file os.FileMode
		open            bool
	}{
		{0o755, 0o600, false},
		{0o755, 0o644, true},
		{0o755, 0o604, true},
		{0o755, 0o640, !root},
		{0o750, 0o604, false},
		{0o750, 0o644, !root},
	} {
		dir := t.TempDir()
		file := filepath.Join(dir, "replica-1.toml")
		if err := os.WriteFile(file, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chmod(file, c.file); err != nil {
			t.Fatal(err)
		}
		if err := os.Chmod(dir, c.directory); err != nil {
			t.Fatal(err)
		}
		if mode, open := readableByOthers(file); mode != c.file || open != c.open {
			t.Errorf("%04o in a directory with %04o: mode %04o, open %v, want %v", c.file, c.directory, mode, open, c.open)
		}
	}
}

func TestRecordsWithoutAJournalAreWarnedOf(t *testing.T) {
	c := Default()
	c.Durability = "none"
	usual := len(c.Warnings(""))
	c.Records.Days = 90
	if all := c.Warnings(""); len(all) != usual+1 || c.KeepsRecords() {
		t.Errorf("%q", all)
	}
}
