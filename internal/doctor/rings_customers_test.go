package doctor

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/config"
	"exchange/internal/owner"
)

func TestDoctorNamesWhatRingCustomersRead(t *testing.T) {
	root, err := os.MkdirTemp("/tmp", "rings") // The directories above t.TempDir may be closed.
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(root)
	cfg, file := config.Default(), filepath.Join(root, "replica-1.toml")
	cfg.Dir, cfg.Gateway.Rings = root, root
	replica := owner.Of(root, 1)
	for _, c := range []struct {
		members   string
		dir, file os.FileMode
		warns     bool
	}{
		{"firm-1", 0o750, 0o644, true},
		{"firm-1", 0o750, 0o600, false},
		{"firm-1", 0o700, 0o644, false},
		{replica.String(), 0o750, 0o644, false},
	} {
		group := fmt.Appendf(nil, "venue:x:%d:%s\n", replica.GID, c.members)
		err := errors.Join(os.MkdirAll(root+"/etc", 0o700), os.WriteFile(root+"/etc/group", group, 0o600),
			os.WriteFile(file, nil, 0o600), os.Chmod(file, c.file), os.Chmod(root, c.dir))
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(hostFiles(root).ringCustomers(&cfg, file)); strings.Contains(got, file) != c.warns {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
