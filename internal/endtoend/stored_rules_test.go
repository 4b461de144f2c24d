//go:build long

package endtoend

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"exchange/book"
)

// keepRules13 writes a backup whose snapshot and journal both have records of rules 13.
func keepRules13(t *testing.T, file string) {
	d := newDurable(t)
	d.startAll()
	d.until("rules 13", func() bool { return d.status().ClusterVersion >= book.VenueVersion })
	round := func(n, orders int) {
		for _, command := range []string{
			fmt.Sprint("deposit P1 USD 1000.5 --id round", n), fmt.Sprint("key add P1 --label round", n),
			fmt.Sprint("instrument change ABC --max-qty ", n), fmt.Sprint("participant change P1 --max-position ", 1000*n),
		} {
			d.admin("", strings.Fields(command)...)
		}
		var ids []string
		for i := range orders {
			ids = append(ids, fmt.Sprint("o", n, "-", i))
		}
		d.enter(ids...)
	}
	d.admin("", "phase", "ABC", "call")
	round(1, 100)
	d.until("a snapshot", func() bool {
		d.enter() // each logon is an entry
		found, _ := filepath.Glob(filepath.Join(d.journal(2), "*.snapshot"))
		return len(found) > 0
	})
	round(2, 5)
	d.Resting, d.FeedSession = d.status().Resting, d.status().FeedSession
	d.stopAll()
	dir := t.TempDir()
	expectOutput(t, 0, []string{"backup", "-c", d.file[2], "-o", filepath.Join(dir, "backup")})
	expected, _ := json.Marshal(d)
	d.must(os.WriteFile(filepath.Join(dir, "expected.json"), expected, 0o600))
	d.must(exec.Command("tar", "-czf", file, "--owner=0", "--group=0", "-C", dir, "backup", "expected.json").Run())
}

// KEEP_BACKUP=testdata/stored/backup-rules-13.tar.gz writes the file anew.
func TestStoredBackupOfRules13Continues(t *testing.T) {
	if file := os.Getenv("KEEP_BACKUP"); file != "" {
		keepRules13(t, file)
	}
	d := newDurable(t)
	d.restore(filepath.Join(d.unpack("backup-rules-13"), "backup"))
	if s := d.status(); s.Resting != 105 {
		t.Errorf("%d orders rest", s.Resting)
	}
	if m := d.enter("new")[0]; m.ExecType != '0' {
		t.Errorf("a new order: ExecType %c, %q", m.ExecType, m.Text)
	}
	for command, want := range map[string]string{
		"balances": `P1 +USD +2001 +1060 +941\n`, "deposit P1 USD 1000.5 --id round1": "not again",
		"key list": `(?s)round\d.*round\d`, "instrument list --json": `(?s)"max_qty": ?"?2`,
		"instrument list": "call", "exposure P1": "2000",
	} {
		if out := d.admin("", strings.Fields(command)...); !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("%s: want %s in\n%s", command, want, out)
		}
	}
}
