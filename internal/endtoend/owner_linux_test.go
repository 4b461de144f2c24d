//go:build long

package endtoend

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"exchange/internal/config"
)

const serviceUser = 54321

// ownedReplica returns a market of one replica, whose empty directory belongs to serviceUser.
func ownedReplica(t *testing.T) *served {
	s := newServed(t, func(c *config.Config) { c.Members = c.Members[:1] })
	dir := s.cfg[1].Dir
	if errors.Join(os.Mkdir(dir, 0o700), os.Chown(dir, serviceUser, serviceUser)) != nil {
		t.Skip("only root can give files to another user")
	}
	return s
}

// serveByHand runs the replica until it leads. A leash would make it a demo's replica.
func (s *served) serveByHand() {
	replica := programCommand("serve", "-c", s.file[1], "--found")
	replica.Stderr = s.t.Output()
	if err := replica.Start(); err != nil {
		s.t.Fatal(err)
	}
	defer replica.Wait()
	defer replica.Process.Signal(os.Interrupt)
	s.until("the replica is ready", func() bool {
		status, _ := s.ask(1, "/readyz")
		return status == 200
	})
	expectOutput(s.t, 0, []string{"reload", "-c", s.file[1], "--pid", fmt.Sprint(replica.Process.Pid)}, "reloaded")
}

func expectOwner(t *testing.T, tree string, want uint32) {
	t.Helper()
	err := filepath.Walk(tree, func(path string, info fs.FileInfo, err error) error {
		if err == nil && info.Sys().(*syscall.Stat_t).Uid != want {
			return fmt.Errorf("%s does not belong to user %d", path, want)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

// Only root can read the configuration and the backup, so the commands need root's rights.
func TestRootLeavesFilesOfTheReplicasUser(t *testing.T) {
	s := ownedReplica(t)
	cfg, backup := s.cfg[1], filepath.Join(t.TempDir(), "backup")
	s.serveByHand()
	succeeds(t, "", "backup", "-c", s.file[1], "-o", backup)
	succeeds(t, "", "records", "move", "-c", s.file[1], "--to", t.TempDir())
	if err := os.Rename(cfg.JournalDir(), filepath.Join(cfg.Dir, "old")); err != nil {
		t.Fatal(err)
	}
	succeeds(t, "", "restore", backup, "-c", s.file[1])
	succeeds(t, "", "backup", "-c", s.file[1], "-o", filepath.Join(cfg.Dir, "nights"), "--keep", "1")
	expectOwner(t, cfg.Dir, serviceUser)
	expectOwner(t, cfg.BackupMark(), serviceUser)
	expectOwner(t, backup, 0)
}

func TestAReplicaThatRootHasStartedStaysRoots(t *testing.T) {
	s := ownedReplica(t)
	cfg := s.cfg[1]
	writeFiles(t, cfg.Dir, map[string]string{"replica-1.incarnation": ""})
	s.serveByHand()
	expectOwner(t, cfg.JournalDir(), 0)
}
