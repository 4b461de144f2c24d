package doctor

import (
	"errors"
	"os"
	"slices"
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
