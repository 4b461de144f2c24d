package main

import (
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"exchange/internal/cluster"
	"exchange/internal/config"
)

// contents reads all files below a directory.
func contents(t *testing.T, dir string) string {
	t.Helper()
	var all strings.Builder
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			fmt.Fprintln(&all, path)
			return err
		}
		text, err := os.ReadFile(path)
		fmt.Fprintf(&all, "%s: %q\n", path, text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all.String()
}

func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// refused runs the program, which has to end with the status and say all of it, without a stack
// trace.
func refused(t *testing.T, status int, args []string, says ...string) {
	t.Helper()
	out, errs, got := run(t, "", args...)
	if got != status {
		t.Errorf("exchange %s: status %d, want %d", strings.Join(args, " "), got, status)
	}
	for _, text := range says {
		if !strings.Contains(errs, text) {
			t.Errorf("exchange %s: it does not say %q", strings.Join(args, " "), text)
		}
	}
	if strings.Contains(errs, "goroutine ") || !strings.HasPrefix(errs, "exchange: ") && !strings.Contains(errs, "\nexchange: ") {
		t.Errorf("exchange %s: no message for people", strings.Join(args, " "))
	}
	if t.Failed() {
		t.Logf("%s%s", out, errs)
	}
}

// What is mistyped is an error with the word that was meant, at every level of the commands.
func TestMistypedCommands(t *testing.T) {
	for _, c := range []struct {
		typed string
		says  string
	}{
		{"stauts", "did you mean `exchange status`?"}, {"sing", "`exchange` has: admin, backup, bench"}, {"sing --loud", `unknown command "sing"`},
		{"drill suite fast", "there is no suite \"fast\": choose quick or full"},
		{"config", "a command is missing; choose one of: check, hash-password, print-defaults"}, {"config chekc", "did you mean `exchange config check`?"},
		{"drill leader-kil", "did you mean `exchange drill leader-kill`?"}, {"drill", "leader-kill"}, {"bench rdam", "did you mean `exchange bench rdma`?"},
		{"bench durability --policies paper", "choose none, memory, one-disk or disk"}, {"bench durability --clients 0", "--clients 0: choose 1 to 1024"},
		{"admin swichover", "did you mean `exchange admin switchover`?"}, {"help config chek", "did you mean `exchange config check`?"}, {"help sing", `unknown command "sing"`},
		{"demo --replcas 3", "did you mean --replicas?"}, {"demo -replicas 3", "did you mean --replicas?"}, {"status -json", "did you mean --json?"},
		{"admin switchover --too 2", "did you mean --to?"}, {"demo --for 30", "a number with its unit is needed, like 500ms, 10s or 2m"},
		{"demo --replicas three", "a whole number is needed"}, {"demo now", `"now" is one argument too many`}, {"watch", "SYMBOL is missing; write it like: exchange watch SYMBOL"},
		{"config check", "FILE is missing"}, {"config check a b", `"b" is one argument too many`}, {"serve", "--config is missing"}, {"simulate", "--seed or --seeds is missing"},
		{"status --dir a --http b", "--dir and --http: use only one of them"}, {"demo --replicas 4", "choose 3 or 5"}, {"demo --traders 99", "choose 0 to"},
		{"demo --provider pigeon", `provider = "pigeon": choose shm`}, {"demo --durability paper", "durability"},
		{"stauts --help", "did you mean `exchange status`?"}, {"drill leader-kil --help", "did you mean `exchange drill leader-kill`?"},
		{"demo --for -3s", "--for -3s: a time cannot be negative"}, {"drill leader-kill --patience -1s", "a time cannot be negative"},
		{"demo --base-port 70000", "--base-port 70000: choose 1 to"}, {"drill leader-kill --base-port -1", "choose 1 to"},
		{"drill leader-kill --durability paper", "choose one of: none, memory"}, {"drill power-cut --durability none", "there is nothing on disk"},
		{"status --http localhost", "is not HOST:PORT"}, {"client --fix localhost", "is not HOST:PORT"}, {"client --ouch 9111", "is not HOST:PORT"},
		{"watch ABC --feed localhost", "is not HOST:PORT"}, {"admin new-day --numbers maybe", "choose reset or keep"},
		{"backup --journal /dev -o /proc/exchange", "/proc/exchange"}, {"restore /dev", "name the journal"},
		{"demo --dir /proc/exchange", "choose another with --dir"}, {"demo --dir /dev/null/exchange", "not a directory; choose another with --dir"}, {"client --patience 5", "a number with its unit"},
	} {
		t.Run(c.typed, func(t *testing.T) { refused(t, exitCannotRun, strings.Fields(c.typed), c.says) })
	}
	if out, errs, status := run(t, "", "help", "config", "check"); status != 0 || !strings.Contains(out, "exchange config check FILE") {
		t.Errorf("help: status %d: %s%s", status, out, errs)
	}
	if out, errs, status := run(t, ""); status != 0 || !strings.Contains(out, "exchange demo") {
		t.Errorf("no command: status %d: %s%s", status, out, errs)
	}
}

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
		c := exec.Command(program, "demo", "--dir", dir, "--traders", "0", "--quiet")
		if err := c.Start(); err != nil {
			t.Fatal(err)
		}
		_, f := waitFor(t, dir, func(s cluster.Survey) bool { return s.Leader != 0 && s.Voters() == 3 })
		for _, r := range f.Replicas {
			syscall.Kill(r.PID, syscall.SIGSTOP) // so that none of them tidies up
		}
		c.Process.Kill()
		c.Wait()
		for _, r := range f.Replicas {
			syscall.Kill(r.PID, syscall.SIGKILL)
		}
	}
	crash()
	held, err := os.Open(filepath.Join(dir, "replica-2.incarnation"))
	if err != nil {
		t.Fatal(err)
	}
	for end := time.Now().Add(time.Minute); syscall.Flock(int(held.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) != nil; time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("the replicas do not end")
		}
	}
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

// One replica by itself, from a configuration that a test may spoil.
func replicaConfig(t *testing.T, change func(*config.Config)) (file string, c config.Config) {
	t.Helper()
	c = config.Default()
	c.Cluster, c.Dir, c.Provider = "mistakes", filepath.Join(t.TempDir(), "data"), "tcp"
	c.Members = []config.Member{config.MemberAt("127.0.0.1", freeBase(t, []string{"127.0.0.1"}), 1)}
	change(&c)
	text, err := c.Encode()
	if err != nil {
		t.Fatal(err)
	}
	file = filepath.Join(t.TempDir(), "replica.toml")
	writeFiles(t, filepath.Dir(file), map[string]string{"replica.toml": string(text)})
	return file, c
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
	replica := exec.Command(program, "serve", "-c", file)
	var said lockedBuffer
	replica.Stderr = &said
	if err := replica.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { replica.Process.Signal(syscall.SIGTERM); replica.Wait() }()
	serving := func() bool { return cluster.Look(map[int]string{1: c.Members[0].HTTP}, false).Leader == 1 }
	for end := time.Now().Add(time.Minute); !serving(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("nobody leads\n%s", said.String())
		}
	}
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

// No command replaces a file unless it is asked to.
func TestCommandsReplaceNoFiles(t *testing.T) {
	dir := t.TempDir()
	file := func(name string) string { return filepath.Join(dir, name) }
	writeFiles(t, dir, map[string]string{"notes": "somebody's", "empty": ""})
	small := []string{"--records", "200", "--prefill", "20"}
	generate := func(more ...string) []string { return append(append([]string{"generate"}, small...), more...) }
	flow, picture := "../../testdata/orderflow/small.bin", []string{"bench", "replicate", "--svg", file("notes")}
	for _, args := range [][]string{
		generate("-o", file("notes")), {"replay", flow, "--feed-to", file("notes")}, {"replay", flow, "--books-to", file("notes")}, {"replay", flow, "--cluster", "--lines-to", file("notes")},
		picture, {"watch", "ABC", "--feed", "127.0.0.1:1", "--capture", file("notes")},
	} {
		refused(t, exitCannotRun, args, file("notes")+": the file exists; choose another name, or add --force")
	}
	refused(t, exitCannotRun, []string{"replay", flow, "--feed-to", file("a"), "--books-to", file("a")}, "both name")
	refused(t, exitCannotRun, generate("-o", dir), "is a directory")
	refused(t, exitCannotRun, generate("-o", file("none/flow")), "make the directory first")
	refused(t, exitCannotRun, generate("-o", "/dev/full"), "no space left on device")
	for _, args := range [][]string{generate("-o", file("flow")), generate("-o", file("flow")), generate("-o", file("empty")), generate("-o", "/dev/null")} {
		if out, errs, status := run(t, "", args...); status != 0 {
			t.Errorf("%v: status %d: %s%s", args, status, out, errs)
		}
	}
	before := contents(t, dir)
	refused(t, exitCannotRun, generate("-o", file("flow"), "--seed", "99"), "the file exists")
	if after := contents(t, dir); after != before || !strings.Contains(before, "somebody's") {
		t.Errorf("it was\n%sand is\n%s", before, after)
	}
	if out, errs, status := run(t, "", generate("-o", file("flow"), "--seed", "99", "--force")...); status != 0 || contents(t, dir) == before {
		t.Errorf("with --force: status %d: %s%s", status, out, errs)
	}
}

// What was printed into a full disk was not printed.
func TestFullDiskBehindStandardOutput(t *testing.T) {
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	if err != nil {
		t.Skip(err)
	}
	defer full.Close()
	for _, args := range [][]string{{"config", "print-defaults"}, {"version"}, {"drill", "list"}, {"help"}} {
		var said lockedBuffer
		c := exec.Command(program, args...)
		c.Stdout, c.Stderr = full, &said
		if _ = c.Run(); c.ProcessState.ExitCode() != exitCannotRun || !strings.Contains(said.String(), "no space left on device") {
			t.Errorf("%v: status %d: %s", args, c.ProcessState.ExitCode(), said.String())
		}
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

// config check says all at once, however the file was saved, with status 2.
func TestConfigCheck(t *testing.T) {
	text, _, _ := run(t, "", "config", "print-defaults")
	dir := t.TempDir()
	windows := "\uFEFF" + strings.ReplaceAll(text, "\n", "\r\n")
	writeFiles(t, dir, map[string]string{"good.toml": windows, "bad.toml": strings.NewReplacer("provider = 'shm'", "provider = 'smh'", "'127.0.0.1:9151'", "'127.0.0.1:91511'").Replace(windows)})
	if out, errs, status := run(t, "", "config", "check", filepath.Join(dir, "good.toml")); status != 0 || !strings.Contains(out, "valid: replica 1 of 3") {
		t.Errorf("status %d: %s%s", status, out, errs)
	}
	refused(t, exitCannotRun, []string{"config", "check", filepath.Join(dir, "bad.toml")}, "2 errors\n  line ", "provider: \"smh\"", "has no port from 1 to 65535")
}

// Configurations for several hosts are good as they are written.
func TestConfigurationForHosts(t *testing.T) {
	for id := 1; id <= 3; id++ {
		text, errs, status := run(t, "", "config", "print-defaults", "--hosts", "10.0.0.1,10.0.0.2,10.0.0.3", "--id", fmt.Sprint(id))
		file := filepath.Join(t.TempDir(), "replica.toml")
		writeFiles(t, filepath.Dir(file), map[string]string{"replica.toml": text})
		if out, _, ok := run(t, "", "config", "check", file); status != 0 || ok != 0 || !strings.Contains(out, fmt.Sprintf("replica %d of 3", id)) || !strings.Contains(text, "'10.0.0.3:9173'") {
			t.Errorf("status %d and %d: %s%s", status, ok, out, errs)
		}
	}
	refused(t, exitCannotRun, []string{"config", "print-defaults", "--hosts", "10.0.0.1,10.0.0.2", "--id", "3"}, "--hosts names 2 hosts; an odd number is needed")
	refused(t, exitCannotRun, []string{"config", "print-defaults", "--hosts", "10.0.0.1,10.0.0.2,10.0.0.3", "--id", "4"}, "--id 4: there are 3 replicas, so choose 1 to 3")
}

// Commands for a cluster that there is not say so.
func TestNoClusterThere(t *testing.T) {
	dir := t.TempDir()
	file, _ := replicaConfig(t, func(*config.Config) {})
	refused(t, exitCannotRun, []string{"status", "--dir", dir}, "no cluster runs in "+dir, "exchange demo --dir")
	refused(t, exitCannotRun, []string{"client", "--dir", dir}, "no cluster runs in "+dir)
	refused(t, exitCannotRun, []string{"watch", "ABC", "--dir", dir}, "no cluster runs in "+dir)
	refused(t, exitFailed, []string{"status", "-c", file}, "no quorum: 0 of 1 replicas")
	refused(t, exitFailed, []string{"admin", "switchover", "-c", file}, "there is no leader")
	refused(t, exitCannotRun, []string{"status", "--http", "127.0.0.1:1"}, "is a replica running there?")
}

// With two demos status names the one that it shows, and how to ask the other.
func TestStatusNamesItsDemo(t *testing.T) {
	needShm(t)
	tmp := t.TempDir()
	var dirs [2]string
	for i := range dirs {
		c := exec.Command(program, "demo", "--traders", "0", "--quiet")
		c.Env = append(os.Environ(), "TMPDIR="+tmp)
		var said lockedBuffer
		c.Stdout, c.Stderr = &said, &said
		if err := c.Start(); err != nil {
			t.Fatal(err)
		}
		defer func() { c.Process.Signal(os.Interrupt); c.Wait() }()
		said.wait(t, "in another terminal", 1)
		_, after, _ := strings.Cut(said.String(), "directory ")
		dirs[i], _, _ = strings.Cut(after, "\n")
	}
	status := exec.Command(program, "status")
	status.Env = append(os.Environ(), "TMPDIR="+tmp)
	out, err := status.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "2 demos are running; this is the newest, in "+dirs[1]+". For another one: --dir "+dirs[0]) || !strings.Contains(string(out), "\ndemo in "+dirs[1]+"\n") {
		t.Errorf("demos in %v: %v\n%s", dirs, err, out)
	}
}
