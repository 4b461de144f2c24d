//go:build long

package endtoend

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"exchange/internal/cluster"
	"exchange/internal/config"
	"exchange/internal/testnet"
)

// A demo takes no directory in which one of its names is taken, and changes nothing there; beside
// other files it leaves them as they are.
func TestDemoLeavesFilesOfOthers(t *testing.T) {
	needShm(t)
	for _, name := range []string{"replica-1.toml", "replica-2.log", "replica-3.incarnation", "cluster.json", "cluster.lock"} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			writeFiles(t, dir, map[string]string{name: "somebody's", "replica-1.key": "secret"})
			before := contents(t, dir)
			refused(t, exitCannotRun, []string{"demo", "--dir", dir}, name, "choose another directory with --dir")
			if strings.Contains(name, "lock") {
				refused(t, exitCannotRun, []string{"clean", "--dir", dir}, name)
			} else {
				refused(t, exitCannotRun, []string{"clean", "--dir", dir}, "nothing was removed")
			}
			if after := contents(t, dir); after != before {
				t.Errorf("it was\n%sand is\n%s", before, after)
			}
		})
	}
	t.Run("other files", func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "with a blank")
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		writeFiles(t, dir, map[string]string{"replica-1.key": "secret", "replica-9.toml": "somebody's", "notes": "read me"})
		before := contents(t, dir)
		if out, errs, status := run(t, "", "demo", "--dir", dir, "--traders", "0", "--for", "100ms"); status != 0 {
			t.Errorf("status %d: %s%s", status, out, errs)
		}
		if after := contents(t, dir); after != before {
			t.Errorf("it was\n%sand is\n%s", before, after)
		}
	})
}

// After a crash of everything clean removes what the cluster made, but nothing that somebody put in
// its place, and no directory that was there before.
func TestCleanLeavesFilesOfOthers(t *testing.T) {
	t.Parallel()
	needShm(t)
	dir := t.TempDir()
	crash := func() {
		t.Helper()
		c := programCommand("demo", "--dir", dir, "--traders", "0", "--quiet")
		if err := c.Start(); err != nil {
			t.Fatal(err)
		}
		_, f := waitFor(t, dir, func(s cluster.Survey) bool { return s.Leader != 0 && s.Voters() == 3 })
		crashDemo(c, f)
	}
	crash()
	held, err := os.Open(filepath.Join(dir, "replica-2.incarnation"))
	if err != nil {
		t.Fatal(err)
	}
	testnet.Until(t, func() bool { return syscall.Flock(int(held.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil },
		"the replicas do not end")
	refused(t, exitCannotRun, []string{"clean", "--dir", dir}, "a replica is still running in it and uses replica-2.incarnation")
	held.Close()
	writeFiles(t, dir, map[string]string{"replica-1.toml": "edited", "replica-2.log": "another program's", "replica-1.key": "secret"})
	before := contents(t, dir)
	out, errs, status := run(t, "", "clean", "--dir", dir)
	if status != 0 || !strings.Contains(out, "kept replica-1.toml") || !strings.Contains(out, "kept replica-2.log") {
		t.Errorf("status %d: %s%s", status, out, errs)
	}
	for _, kept := range []string{"replica-1.toml", "replica-2.log", "replica-1.key"} {
		if text, err := os.ReadFile(filepath.Join(dir, kept)); err != nil || !strings.Contains(before, fmt.Sprintf("%q", text)) {
			t.Errorf("%s: %q, %v", kept, text, err)
		}
		os.Remove(filepath.Join(dir, kept))
	}
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
	crash()
	// a new demo cleans too
	if out, errs, status := run(t, "", "demo", "--dir", dir, "--traders", "0", "--for", "100ms"); status != 0 {
		t.Errorf("status %d: %s%s", status, out, errs)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

// What keeps a replica from starting is said in a line: what, why, and what to do.
func TestServeExplainsWhatIsWrong(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"file": "somebody's", "no.pem": "not a certificate"})
	for _, c := range []struct {
		name   string
		change func(*config.Config)
		says   []string
	}{
		{"a file in place of the directory", func(c *config.Config) { c.Dir = filepath.Join(dir, "file") }, []string{filepath.Join(dir, "file"), "not a directory"}},
		{"a directory below a file", func(c *config.Config) { c.Dir = filepath.Join(dir, "file", "below") }, []string{"not a directory"}},
		{"a directory that nobody can make", func(c *config.Config) { c.Dir = "/proc/exchange" }, []string{"/proc/exchange", "set dir to another directory"}},
		{"a port in use", func(c *config.Config) { c.Members[0].FIX = taken.Addr().String() }, []string{taken.Addr().String(), "address already in use"}},
		{"the port of OUCH in use", func(c *config.Config) { c.Members[0].OUCH = taken.Addr().String() }, []string{taken.Addr().String(), "address already in use"}},
		{"the port of HTTP in use", func(c *config.Config) { c.Members[0].HTTP = taken.Addr().String() }, []string{taken.Addr().String(), "address already in use"}},
		{"the port of replication in use", func(c *config.Config) { c.Members[0].Replication = taken.Addr().String() }, []string{taken.Addr().String(), "address already in use"}},
		{"the feed's port in use", func(c *config.Config) { c.Members[0].ITCH = taken.Addr().String() }, []string{taken.Addr().String(), "address already in use"}},
		{"the snapshots' port in use", func(c *config.Config) { c.Members[0].Glimpse = taken.Addr().String() }, []string{taken.Addr().String(), "address already in use"}},
		{"an address of another host", func(c *config.Config) { c.Members[0].ITCH, c.Feed.AllowPlain = "192.0.2.1:9121", true }, []string{"192.0.2.1:9121"}},
		{"no certificate", func(c *config.Config) {
			c.Gateway.TLSCertificate, c.Gateway.TLSKey = filepath.Join(dir, "none.pem"), filepath.Join(dir, "none.key")
		}, []string{"none.pem", "no such file"}},
		{"something else than a certificate", func(c *config.Config) {
			c.Gateway.TLSCertificate, c.Gateway.TLSKey = filepath.Join(dir, "no.pem"), filepath.Join(dir, "no.pem")
		}, []string{"PEM"}},
		{"no certificate for replication", func(c *config.Config) {
			c.Replication.TLSCertificate, c.Replication.TLSKey, c.Replication.TLSAuthority = "none.pem", "none.key", "none.pem"
		}, []string{"replication: tls_certificate", "none.pem"}},
		{"an unknown provider", func(c *config.Config) { c.Provider = "pigeon" }, []string{"line ", "choose one of: shm, tcp, verbs"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			file, _ := replicaConfig(t, c.change)
			refused(t, exitCannotRun, []string{"serve", "-c", file}, c.says...)
		})
	}
	refused(t, exitCannotRun, []string{"serve", "-c", filepath.Join(dir, "none.toml")}, "none.toml", "print-defaults")
	refused(t, exitCannotRun, []string{"serve", "-c", dir}, "is a directory")
	if got, err := os.ReadFile(filepath.Join(dir, "file")); err != nil || string(got) != "somebody's" {
		t.Errorf("%q, %v", got, err)
	}
}

// A running replica's directory is its own: another one, a demo and clean are refused, and it goes
// on.
func TestRunningReplicaKeepsItsDirectory(t *testing.T) {
	t.Parallel()
	file, c := replicaConfig(t, func(*config.Config) {})
	replica := programCommand("serve", "-c", file, "--found")
	var said lockedBuffer
	replica.Stderr = &said
	if err := replica.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		replica.Process.Signal(syscall.SIGTERM)
		replica.Wait()
	}()
	serving := func() bool { return anyCluster.Look(map[int]string{1: c.Members[0].HTTP}, false).Leader == 1 }
	testnet.Until(t, serving, "nobody leads\n%s", &said)
	refused(t, exitCannotRun, []string{"serve", "-c", file}, "already running")
	refused(t, exitCannotRun, []string{"demo", "--dir", c.Dir}, "replica-1.incarnation", "choose another directory")
	refused(t, exitCannotRun, []string{"clean", "--dir", c.Dir}, "a replica is still running in it")
	if _, err := os.Stat(filepath.Join(c.Dir, "replica-1.incarnation")); err != nil || !serving() {
		t.Errorf("the replica was disturbed: %v", err)
	}
	if out, errs, status := run(t, "", "status", "-c", file); status != 0 || !strings.Contains(out, "cluster mistakes of "+file) {
		t.Errorf("status %d: %s%s", status, out, errs)
	}
	// When it has ended its notes can be removed. Its journal is set aside, and all else stays.
	writeFiles(t, c.Dir, map[string]string{"replica-1.key": "secret", "replica-9.incarnation": "somebody's"})
	replica.Process.Signal(syscall.SIGTERM)
	if err := replica.Wait(); err != nil {
		t.Errorf("%v\n%s", err, said.String())
	}
	if out, errs, status := run(t, "", "clean", "--dir", c.Dir); status != 0 || !strings.Contains(out, "next start counts as the first one") {
		t.Errorf("status %d: %s%s", status, out, errs)
	}
	if left, _ := filepath.Glob(filepath.Join(c.Dir, "*")); len(left) != 3 || !strings.Contains(left[0], "journal-set-aside") {
		t.Errorf("left: %v", left)
	}
}

// On a full disk a replica, a demo and a command that writes a file say so, and leave nothing half
// written. On one that is read-only a drill says so before it begins.
func TestFullDisk(t *testing.T) {
	needShm(t)
	dir := t.TempDir()
	file, _ := replicaConfig(t, func(c *config.Config) { c.Dir = dir })
	// A mount that only the shell below sees, with room for the lock of a cluster and no more.
	script := `mount -t tmpfs -o size=8k none "$1" && head -c 8192 /dev/zero > "$1/full" || exit 99
"$2" serve -c "$3"; echo "status $?"
rm -r "$1"/replica-*
"$2" demo --dir "$1"; echo "status $?"
"$2" generate -o "$1/flow" --records 1000 --prefill 10; echo "status $?"
mount -o remount,ro "$1"
"$2" drill leader-kill --out "$1"; echo "status $?"
"$2" drill leader-kill --dir "$1"; echo "status $?"
"$2" generate -o "$1/flow" --records 1000 --prefill 10; echo "status $?"
ls -A "$1"`
	out, err := exec.Command("unshare", "-m", "sh", "-c", script, "sh", dir, program, file).CombinedOutput()
	if err != nil {
		t.Skipf("this system lets nobody mount here: %v: %s", err, out)
	}
	if strings.Count(string(out), "no space left on device") != 3 || strings.Count(string(out), "read-only file system") != 3 ||
		strings.Count(string(out), "status 2\n") != 6 || !strings.HasSuffix(string(out), "\nfull\n") || strings.Contains(string(out), "goroutine") {
		t.Errorf("%s", out)
	}
}

// With two demos status names the one that it shows, and how to ask the other.
func TestStatusNamesItsDemo(t *testing.T) {
	needShm(t)
	tmp := t.TempDir()
	var dirs [2]string
	for i := range dirs {
		c := programCommand("demo", "--traders", "0", "--quiet")
		c.Env = append(os.Environ(), "TMPDIR="+tmp)
		var said lockedBuffer
		c.Stdout, c.Stderr = &said, &said
		if err := c.Start(); err != nil {
			t.Fatal(err)
		}
		defer func() {
			c.Process.Signal(os.Interrupt)
			c.Wait()
		}()
		said.wait(t, "in another terminal", 1)
		_, after, _ := strings.Cut(said.String(), "directory ")
		dirs[i], _, _ = strings.Cut(after, "\n")
	}
	status := programCommand("status")
	status.Env = append(os.Environ(), "TMPDIR="+tmp)
	out, err := status.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "2 demos are running; this is the newest, in "+dirs[1]+". For another one: --dir "+dirs[0]) || !strings.Contains(string(out), "\ndemo in "+dirs[1]+"\n") {
		t.Errorf("demos in %v: %v\n%s", dirs, err, out)
	}
}
