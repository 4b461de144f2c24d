//go:build long

package endtoend

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"exchange/internal/cluster"
	"exchange/internal/config"
)

func TestADemoOnDiskContinues(t *testing.T) {
	needShm(t)
	dir := filepath.Join(t.TempDir(), "market")
	// demo finds so many resting orders, adds one, and ends by the signal.
	demo := func(resting int, end syscall.Signal, args ...string) (password string) {
		t.Helper()
		c := programCommand(append([]string{"demo", "--dir", dir, "--traders", "0", "--quiet"}, args...)...)
		c.Stderr = os.Stderr
		if c.Start() != nil {
			t.Fatal("the demo does not start")
		}
		defer func() { _, _ = c.Process.Signal(end), c.Wait() }()
		_, file := waitFor(t, dir, func(s cluster.Survey) bool {
			return s.Leader != 0 && s.Voters() == 3 && s.Status(s.Leader).Resting == resting && s.Status(s.Leader).Durability == "disk"
		})
		if out, errs, status := run(t, "buy XYZ1 100@10.00\nquit\n", "client", "--dir", dir); status != 0 {
			t.Fatal(out, errs)
		}
		market, _, err := config.ReadReference("the export", []byte(succeeds(t, "", "admin", "export", "--dir", dir)))
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range market.FIXSessions { // another hash would go on record as an edit
			password += s.PasswordHash
		}
		return password + file.FIXSessions[0].Password + file.APIKeys[1].Secret
	}
	password := demo(0, syscall.SIGKILL, "--durability", "disk")
	for _, other := range []string{"demo --for 1s --durability none", "demo --for 1s --replicas 5", "drill handover --runs 1"} {
		refused(t, exitCannotRun, append(strings.Fields(other), "--dir", dir), "nothing was changed")
	}
	refused(t, exitCannotRun, []string{"demo", "--dir", dir, "--fresh", "--durability", "dsk"}, "durability")
	if demo(1, syscall.SIGINT) != password || demo(2, syscall.SIGINT, "--durability", "disk") != password {
		t.Error("the passwords have changed")
	}
	demo(0, syscall.SIGINT, "--fresh")
	run(t, "", "clean", "--dir", dir)
	if left, err := os.ReadDir(dir); !os.IsNotExist(err) {
		t.Errorf("left after clean: %v", left)
	}
}
