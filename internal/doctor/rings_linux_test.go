package doctor

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/config"
	"exchange/internal/ringlink"
)

func TestRingChecks(t *testing.T) {
	cfg, root := config.Default(), t.TempDir()
	used, file := filepath.Join(root, "used"), filepath.Join(root, "file")
	for _, protocol := range []string{ringlink.FIX, ringlink.OUCH} {
		l, err := ringlink.Listen(ringlink.Path(used, cfg.ID, protocol), cfg.ID)
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
	}
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		dir     string
		running bool
		says    string
	}{
		{filepath.Join(root, "new", "rings"), false, "connect in"},
		{used, true, "connect in"},
		{used, false, "is in use"},
		{root, true, "nothing listens"},
		{file, false, "not a directory"},
		{"/proc/rings", false, "cannot make files in /proc"},
	} {
		cfg.Gateway.Rings = c.dir
		if got := ringChecks(&cfg, c.running); !strings.Contains(fmt.Sprint(got), c.says) {
			t.Errorf("%s, running %v: %v", c.dir, c.running, got)
		}
	}
}
