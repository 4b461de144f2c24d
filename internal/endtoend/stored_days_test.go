//go:build long

package endtoend

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/config"
)

// storedDays is the number of finished days in the cluster of keepDays.
const storedDays = 3

// keepDays writes the directories of three stopped replicas with several finished days, and the
// exports of those days. P2 is pre-funded and sells each day. P1 is exempt, and buys on credit.
func keepDays(t *testing.T, file string) {
	d := newDurable(t).withOUCH(func(*config.Config) {})
	d.startAll()
	d.allServe()
	d.admin("", "participant", "change", "P1", "--without-cover")
	for day := 1; day <= storedDays+1; day++ {
		d.admin("", "deposit", "P2", "ABC", "5", "--id", fmt.Sprint("shares", day))
		d.admin("", "deposit", "P3", "USD", "100", "--id", fmt.Sprint("in", day))
		d.admin("", "withdraw", "P3", "USD", "30", "--id", fmt.Sprint("out", day))
		var ids []string
		for i := range 160 { // A day needs a snapshot, which files the day before it.
			ids = append(ids, fmt.Sprint("o", day, "-", i))
		}
		d.enter(ids...)
		succeeds(t, "sell ABC 5@10.00\n", "client", "--ouch", "demo", "-c", d.file[1])
		s := d.logOn()
		for range 5 {
			fill := s.next()
			d.ExecIDs = append(d.ExecIDs, execID(&fill))
		}
		s.end()
		if day <= storedDays {
			d.admin("", "new-day", "--feed-session", fmt.Sprint("DAY", day+1))
		}
	}
	d.Resting, d.FeedSession = d.status().Resting, d.status().FeedSession
	d.Exports = d.exportFinishedDays()
	d.stopAll()
	d.pack(file, 1, 2, 3)
}

// exportFinishedDays returns the orders, trades and ledger of each finished day of keepDays.
func (d *durable) exportFinishedDays() map[string]string {
	exports := map[string]string{}
	for day := 1; day <= storedDays; day++ {
		for _, table := range []string{"orders", "trades", "ledger"} {
			command := fmt.Sprint(table, " --day DAY", day)
			exports[command] = succeeds(d.t, "", append(strings.Fields(command), "-c", d.file[1])...)
		}
	}
	return exports
}

// KEEP_DAYS=FILE writes such a cluster with the program under test.
func TestStoredDaysContinue(t *testing.T) {
	if file := os.Getenv("KEEP_DAYS"); file != "" {
		keepDays(t, file)
	}
	d := newDurable(t).withOUCH(func(*config.Config) {})
	d.startStored("days-cluster-0c908b75")
	if s := d.status(); s.Resting != d.Resting || s.FeedSession != d.FeedSession {
		t.Errorf("%d orders rest in the feed session %s, want %d in %s",
			s.Resting, s.FeedSession, d.Resting, d.FeedSession)
	}
	d.allServe()
	filed, _ := filepath.Glob(filepath.Join(d.journal(1), "records", "*DAY*"))
	if len(filed) < storedDays {
		t.Errorf("the records have the days %q, want at least %d", filed, storedDays)
	}
	for command, got := range d.exportFinishedDays() {
		if want := d.Exports[command]; got != want || strings.Count(want, "\n") < 3 {
			t.Errorf("exchange %s prints\n%s\nwant\n%s", command, got, want)
		}
	}
	saysInOrder(t, d.admin("", "withdraw", "P3", "USD", "30", "--id", "out1"), "not again")
	saysInOrder(t, d.admin("", "balances", "P3"), "USD", "280")
	d.admin("", "deposit", "P2", "ABC", "1", "--id", "after")
	saysInOrder(t, succeeds(t, "sell ABC 1@10.00\n", "client", "--ouch", "demo", "-c", d.file[1]), "filled 1@10.00")
}
