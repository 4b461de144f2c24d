//go:build long

package endtoend

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/cli/login"
	"exchange/internal/logon"
	"exchange/internal/testprogram"
)

// The short configuration passes the check, and three replicas with it take an order and keep it
// in their journals.
func TestShortConfigurationStarts(t *testing.T) {
	s := newServed(t, nil)
	s.begun.Store(true)
	base := testprogram.BasePort(t, "127.0.0.1", "127.0.0.2", "127.0.0.3")
	dir := t.TempDir()
	for id := 1; id <= 3; id++ {
		text, errs, status := run(t, "", "config", "print-defaults", "--short", "--id", fmt.Sprint(id), "--dir", dir)
		if lines := strings.Count(text, "\n"); status != 0 || lines > 25 {
			t.Fatalf("status %d, %d lines:\n%s%s", status, lines, text, errs)
		}
		text = strings.ReplaceAll(text, ":91", fmt.Sprintf(":%d", base/100))
		if err := os.WriteFile(s.file[id], []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if out, errs, status := run(t, "", "config", "check", s.file[id]); status != 0 || errs != "" {
			t.Fatalf("status %d:\n%s%s", status, out, errs)
		}
		s.addresses[id] = fmt.Sprintf("127.0.0.%d:%d", id, base+50+id)
	}
	s.startAll()
	s.untilSays("found", "runs", 1)
	s.whole()
	for _, sender := range []string{"CLIENT1", "CLIENT2"} {
		succeeds(t, "", "admin", "session", "change", sender, "-c", s.file[1],
			"--password-hash", logon.HashPassword("a password", logon.PassingHashCost))
	}
	t.Setenv(login.PasswordVariable, "a password")
	out, errs, status := run(t, "buy ABC 100@10.00\n", "client", "-c", s.file[1], "--sender", "CLIENT1")
	if status != 0 || !strings.Contains(out, "accepted: buy ABC 100@10.00") {
		t.Errorf("status %d:\n%s%s", status, out, errs)
	}
	out, errs, _ = run(t, "sell ABC 100@10.00\nbuy ABC 4000000000@199999\n", "client", "-c", s.file[1], "--sender", "CLIENT2")
	if !strings.Contains(out, "rejected") || !strings.Contains(out, "collar") {
		t.Errorf("an absurd order after a trade:\n%s%s", out, errs)
	}
	if journals, _ := filepath.Glob(filepath.Join(dir, "replica-?.journal")); len(journals) != 3 {
		t.Errorf("journals: %v", journals)
	}
}

// A printed file has no password. The long one opens no port to other hosts until the operator
// allows that, and the short one is for a private network.
func TestPrintedConfigurationsForOtherHosts(t *testing.T) {
	args := []string{"config", "print-defaults", "--id", "2", "--hosts", "10.0.0.1,10.0.0.2,10.0.0.3"}
	long, errs, _ := run(t, "", args...)
	short := succeeds(t, "", append(args, "--short")...)
	if strings.Contains(long+short, "change-me") || !strings.Contains(errs, "allow_plain") {
		t.Errorf("%s%s%s", long, short, errs)
	}
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"long": long, "short": short,
		"allowed": strings.ReplaceAll(long, "allow_plain = false", "allow_plain = true")})
	refused(t, exitCannotRun, []string{"config", "check", filepath.Join(dir, "long")}, "without TLS")
	for _, name := range []string{"short", "allowed"} {
		expectOutput(t, 0, []string{"config", "check", filepath.Join(dir, name)}, "replica 2 of 3")
	}
}
