package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAnErrorRepeatsNoPassword(t *testing.T) {
	const password = "7346251890"
	for _, line := range []string{"password = " + password, "password = X" + password, "password_hash = '" + password + "'",
		"password: " + password, "X" + password} {
		path := filepath.Join(t.TempDir(), "replica.toml")
		if err := os.WriteFile(path, []byte("[[ouch_accounts]]\nusername = 'A'\n"+line+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Load(path); err == nil || strings.Contains(err.Error(), password) {
			t.Errorf("%s: %v", line, err)
		}
	}
}
