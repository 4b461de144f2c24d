package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/config"
)

func TestConfigCheckFailsForARefusedPEMFileButNotForAMissingOne(t *testing.T) {
	dir := t.TempDir()
	file, pem := filepath.Join(dir, "replica.toml"), filepath.Join(dir, "server.pem")
	cfg := config.Default()
	cfg.Dir, cfg.Gateway.TLSCertificate, cfg.Gateway.TLSKey = dir, pem, pem
	text, err := cfg.EncodeWithFunds()
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	check := func() error {
		c := configCommand()
		c.SetArgs([]string{"check", file})
		c.SetOut(io.Discard)
		c.SetErr(io.Discard)
		return c.Execute()
	}
	if err := check(); err != nil {
		t.Errorf("with a missing file: %v", err)
	}
	if err := os.WriteFile(pem, []byte("-----BEGIN X509 CRL-----\nAAAA\n-----END X509 CRL-----\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := check(); err == nil || !strings.Contains(err.Error(), "X509 CRL is not supported") {
		t.Errorf("with a revocation list: %v", err)
	}
}
