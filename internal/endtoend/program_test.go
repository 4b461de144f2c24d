package endtoend

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"exchange/consensus/replica"
	"exchange/internal/cli"
	"exchange/internal/cluster"
	"exchange/internal/remote"
	"exchange/internal/testprogram"
)

// The program's exit statuses.
const (
	exitFailed    = cli.ExitFailed
	exitCannotRun = cli.ExitCannotRun
)

// program is the path of the program under test.
var program string

// anyCluster asks the replicas of all tests. It has no login, and expects no cluster id.
var anyCluster = remote.NewClient()

func TestMain(m *testing.M) { testprogram.Main(m, "exchange", &program) }

// demoClient returns a client with the token of the demo in a directory.
func demoClient(f *cluster.File, dir string) *remote.Client {
	c := remote.NewClient()
	c.UseToken(f.Token(dir))
	return c
}

// freshID returns the value of --id for a command that is not meant as a repetition.
func freshID() string { return rand.Text() }

// programCommand prepares a run of the program that cannot outlive the test's process.
func programCommand(args ...string) *exec.Cmd {
	return testprogram.Command(context.Background(), program, args...)
}

// needShm stops a test on a system that cannot run replicas over shared memory. CI may not pass
// that way.
func needShm(t *testing.T) {
	t.Helper()
	if err := replica.CanRun("shm"); err != nil {
		if os.Getenv("CI") != "" {
			t.Fatal(err)
		}
		t.Skip(err)
	}
}

// run runs the program to its end and gives its exit status.
func run(t *testing.T, stdin string, args ...string) (stdout, stderr string, status int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	c := testprogram.Command(ctx, program, args...)
	var out, errs bytes.Buffer
	c.Stdin, c.Stdout, c.Stderr = strings.NewReader(stdin), &out, &errs
	err := c.Run()
	if _, exited := err.(*exec.ExitError); err != nil && !exited {
		t.Fatal(err)
	}
	return out.String(), errs.String(), c.ProcessState.ExitCode()
}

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

// succeeds runs a command that must end with status 0.
func succeeds(t *testing.T, stdin string, args ...string) string {
	t.Helper()
	out, errs, status := run(t, stdin, args...)
	if status != 0 {
		t.Fatalf("%v: status %d:\n%s%s", args, status, out, errs)
	}
	return out
}

func decoded[T any](t *testing.T, text string) (v T) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		t.Fatalf("%v:\n%s", err, text)
	}
	return v
}

func expectOutput(t *testing.T, status int, args []string, says ...string) {
	t.Helper()
	out, errs, got := run(t, "", args...)
	if got != status {
		t.Errorf("exchange %s: status %d, want %d\n%s", strings.Join(args, " "), got, status, errs)
	}
	for _, text := range says {
		if !strings.Contains(out, text) {
			t.Errorf("exchange %s: %q is missing in\n%s", strings.Join(args, " "), text, out)
		}
	}
}

// saysInOrder fails unless the texts stand in what was said, one behind the other.
func saysInOrder(t *testing.T, said string, texts ...string) {
	t.Helper()
	rest := said
	for _, text := range texts {
		_, after, found := strings.Cut(rest, text)
		if !found {
			t.Fatalf("%q is not said, or not there:\n%s", text, said)
		}
		rest = after
	}
}
