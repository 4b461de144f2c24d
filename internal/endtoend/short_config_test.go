//go:build long

package endtoend

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/testprogram"
)

// The short configuration passes the check, and three replicas with it take an order and keep it
// in their journals.
func TestShortConfigurationStarts(t *testing.T) {
	s := newServed(t, nil)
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
	s.whole()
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

// With other hosts' addresses the short configuration passes the check too.
func TestShortConfigurationForOtherHosts(t *testing.T) {
	text, _, _ := run(t, "", "config", "print-defaults", "--short", "--hosts", "10.0.0.1,10.0.0.2,10.0.0.3", "--id", "2")
	file := filepath.Join(t.TempDir(), "replica.toml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, errs, status := run(t, "", "config", "check", file); status != 0 || !strings.Contains(out, "replica 2 of 3") {
		t.Errorf("status %d:\n%s%s", status, out, errs)
	}
}
