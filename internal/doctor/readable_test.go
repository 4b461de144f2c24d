package doctor

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"exchange/internal/config"
)

func TestRootFindsAKeyThatTheReplicaCannotRead(t *testing.T) {
	const service = 999
	cfg := config.Default()
	cfg.Dir, cfg.Replication.TLSKey = t.TempDir(), "key"
	if os.Geteuid() != 0 || os.Chown(cfg.Dir, service, service) != nil {
		t.Skip("only root can give files to another user")
	}
	t.Chdir(cfg.Dir) // the directories above it may be closed to that user
	for owner, want := range map[int]bool{0: true, service: false} {
		if err := errors.Join(os.WriteFile("key", nil, 0o600), os.Chown("key", owner, owner)); err != nil {
			t.Fatal(err)
		}
		all := safetyChecks(&cfg)
		if slices.ContainsFunc(all, func(c Check) bool { return c.State == Problem }) != want {
			t.Errorf("a key of user %d: got %v, want a problem: %t", owner, all, want)
		}
	}
}

func TestRootFindsFilesThatWouldStopTheReplica(t *testing.T) {
	const service = 999
	t.Chdir(t.TempDir())
	if os.Geteuid() != 0 || os.Chown(".", service, service) != nil {
		t.Skip("only root can give files to another user")
	}
	cfg := config.Default()
	cfg.Dir, cfg.Journal.Dir = ".", "own-disk"
	for _, path := range []string{"replica-1.toml", "replica-1.id", "own-disk", "own-disk/epoch"} {
		err := os.WriteFile(path, nil, 0o600)
		if path == cfg.Journal.Dir {
			err = errors.Join(os.Remove(path), os.Mkdir(path, 0o755))
		}
		got := userChecks(&cfg, "replica-1.toml")
		if err != nil || got[0].State != Problem || !strings.Contains(fmt.Sprint(got), path) {
			t.Errorf("root's %s: got %v, %v", path, got, err)
		}
		err = os.Chown(path, service, service)
		if got := userChecks(&cfg, "replica-1.toml"); err != nil || got[0].State != OK {
			t.Errorf("the user's %s: got %v, %v", path, got, err)
		}
	}
}
