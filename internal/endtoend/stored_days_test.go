//go:build long

package endtoend

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/server/peers"
)

const (
	// The cluster of keepDays has stopped during openDay. Each replica has moved its first days.
	openDay   = 4
	movedDays = 2
	// dailyTrades is the number of trades on each of those days.
	dailyTrades = 5
	// storedDir stands for a replica's dir in the stored files that name the moved days.
	storedDir = "/var/lib/exchange"
)

// keepDays writes the directories of three stopped replicas with finished and moved days, and the
// exports of all days. P2 is pre-funded, sells each day, and pays a fee. P1 buys on credit.
func keepDays(t *testing.T, file string) {
	d := newDurable(t).withOUCH(func(c *config.Config) { c.Journal.SnapshotEntries = 20 })
	d.startAll()
	d.allServe()
	d.exempt("P1")
	admin := func(format string, a ...any) { d.admin("", strings.Fields(fmt.Sprintf(format, a...))...) }
	admin("participant add HOUSE")
	admin("deposit HOUSE USD 1 --id house --yes")
	admin("instrument change ABC --taker-fee 0.25%% --fees-to HOUSE")
	for day := 1; day <= openDay; day++ {
		admin("deposit P2 ABC 7 --id shares%d", day)
		admin("deposit P3 USD 100 --id in%d", day)
		admin("withdraw P3 USD 30 --id out%d", day)
		d.tradeDay(day)
		admin("transfer P2 HOUSE USD 2.50 --id move%d", day)
		if day == 1 {
			admin("trade cancel 1")
			d.receive(1)
		}
		if day < openDay {
			admin("new-day --feed-session DAY%d", day+1)
		}
	}
	d.moveDays()
	d.Resting, d.FeedSession = d.status().Resting, d.status().FeedSession
	d.Exports = map[string]string{}
	for day := 1; day <= openDay; day++ {
		for _, table := range []string{"orders", "trades", "ledger"} {
			command := fmt.Sprint(table, " --day DAY", day)
			d.Exports[command] = d.export(1, command)
		}
	}
	d.stopAll()
	for id := 1; id <= 3; id++ {
		d.relocate(id, d.cfg[id].Dir, storedDir)
	}
	d.pack(file, 1, 2, 3)
}

// tradeDay enters 30 buys that stay overnight, a sell that fills five, and a sell that does not.
func (d *durable) tradeDay(day int) {
	var ids []string
	for i := range 30 { // A day needs a snapshot, which finishes the day before it.
		ids = append(ids, fmt.Sprint("o", day, "-", i))
	}
	d.enter(ids...)
	succeeds(d.t, "sell ABC 5@10.00\nsell ABC 2@11.00\n", "client", "--ouch", "demo", "-c", d.file[1])
	d.receive(dailyTrades)
}

// moveDays lets each replica move its oldest days, as soon as they are finished.
func (d *durable) moveDays() {
	for id := 1; id <= 3; id++ {
		to := filepath.Join(d.cfg[id].Dir, "moved")
		d.until("the oldest days are moved", func() bool {
			succeeds(d.t, "", "records", "move", "-c", d.file[id], "--to", to, "--leave", "1")
			return len(d.daysIn(to)) == movedDays
		})
	}
}

// daysIn returns the folders of days in a directory.
func (d *durable) daysIn(dir string) []string {
	days, err := filepath.Glob(filepath.Join(dir, "*-DAY*"))
	d.must(err)
	return days
}

// relocate replaces a path in the files that say where a replica's moved days are. The replica then
// finds its days as after an upgrade on the same host.
func (d *durable) relocate(id int, from, to string) {
	records := filepath.Join(d.journal(id), "records")
	endsWithChecksum := map[string]bool{
		filepath.Join(records, "gone"):  true,
		filepath.Join(records, "scope"): true,
		new(d.cfg[id]).Path("moved"):    false,
	}
	for file, checked := range endsWithChecksum {
		text, err := os.ReadFile(file)
		if os.IsNotExist(err) {
			continue
		}
		d.must(err)
		text = bytes.ReplaceAll(text, []byte(from), []byte(to))
		if checked {
			text = text[:len(text)-len("01234567\n")]
			text = fmt.Appendf(text, "%08x\n", crc32.ChecksumIEEE(text))
		}
		d.must(os.WriteFile(file, text, 0o600))
	}
}

// export returns the CSV file that a command writes from a replica's records. The cluster may have
// stopped.
func (d *durable) export(id int, command string) string {
	d.t.Helper()
	file := filepath.Join(d.t.TempDir(), "export.csv")
	words := append(strings.Fields(command), "-c", d.file[id], "-o", file)
	if words[0] != "journal" {
		words = append(words, "--allow-early-end")
	}
	succeeds(d.t, "", words...)
	text, err := os.ReadFile(file)
	d.must(err)
	return string(text)
}

// rows returns the rows of a CSV file, each with its values by column.
func (d *durable) rows(text string) (rows []map[string]string) {
	d.t.Helper()
	lines, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	d.must(err)
	for _, line := range lines[1:] {
		row := map[string]string{}
		for i, column := range lines[0] {
			row[column] = line[i]
		}
		rows = append(rows, row)
	}
	return rows
}

// compareExports checks that a replica's exports have every stored value. They may have new
// columns. Once the cluster has run, the open day and the journal may also have later rows.
func (d *durable) compareExports(id int) {
	d.t.Helper()
	for _, command := range slices.Sorted(maps.Keys(d.Exports)) {
		got, want := d.rows(d.export(id, command)), d.rows(d.Exports[command])
		grows := strings.HasSuffix(command, fmt.Sprint("DAY", openDay)) || command == "journal export"
		if grows && len(d.process) > 0 {
			got = got[:min(len(got), len(want))]
		}
		if len(got) != len(want) || len(want) == 0 {
			d.t.Fatalf("replica %d: %s has %d rows, and the release gave %d", id, command, len(got), len(want))
		}
		for i, row := range want {
			for column, value := range row {
				if now, is := got[i][column]; !is || now != value {
					d.t.Fatalf("replica %d: %s has %s = %q in row %d, and the release gave %q",
						id, command, column, now, i+1, value)
				}
			}
		}
	}
}

// storedDays describes a file that has the days of keepDays, as far as its release could do them.
type storedDays struct {
	name  string
	moved int
	funds bool
}

// KEEP_DAYS=FILE writes such a cluster with the program under test.
func TestStoredDaysContinue(t *testing.T) {
	if file := os.Getenv("KEEP_DAYS"); file != "" {
		keepDays(t, file)
	}
	for _, stored := range []storedDays{
		{"days-cluster-7c40319", 0, false},
		{"days-cluster-08eee3a9", movedDays, true},
		{"days-cluster-68152c4d", movedDays, true},
		{"days-cluster-1bca3a00", movedDays, true},
		{"days-cluster-78b740cc", movedDays, true},
		{"days-cluster-da455184", movedDays, true},
		{"days-cluster-a069a170", movedDays, true},
		{"days-cluster-0c908b75", 0, true},
		{"moved-days-cluster-0c908b75", movedDays, true},
		{"days-cluster-b8da9bf9", movedDays, true},
	} {
		t.Run(stored.name, stored.continues)
	}
}

func (stored storedDays) continues(t *testing.T) {
	d := newDurable(t).withOUCH(func(*config.Config) {})
	d.place(stored.name)
	if len(d.Exports) == 0 {
		t.Fatal("the file has no exports")
	}
	// While the replicas are stopped, none can fetch a day that it fails to find.
	d.compareExports(1)

	d.startAll()
	s := d.status()
	if s.Resting != d.Resting || s.FeedSession != d.FeedSession {
		t.Errorf("%d orders rest in the feed session %s, want %d in %s",
			s.Resting, s.FeedSession, d.Resting, d.FeedSession)
	}
	// The first raise stops at the lowest version if a member has not answered yet.
	if s.ClusterVersion < peers.LowestVersion {
		t.Errorf("the leader takes orders under cluster version %d", s.ClusterVersion)
	}
	d.until("the newest cluster version", func() bool { return d.status().ClusterVersion == book.NewestVersion })
	d.allServe()
	d.compareExports(2)

	if stored.funds {
		saysInOrder(t, d.admin("", "withdraw", "P3", "USD", "30", "--id", "out1"), "not again")
		saysInOrder(t, d.admin("", "balances", "P3"), "USD", "280")
		d.keepOrdersOnCredit("P1") // 08eee3a9 has no exemptions.
		d.admin("", "deposit", "P2", "ABC", "1", "--id", "after")
	}
	saysInOrder(t, succeeds(t, "sell ABC 1@10.00\n", "client", "--ouch", "demo", "-c", d.file[1]), "filled 1@10.00")
	d.receive(1)
	d.admin("", "new-day", "--feed-session", fmt.Sprint("DAY", openDay+1))
	d.status()
	d.stopAll()

	d.compareExports(3)
	d.checkTrades(3)
	for id := 1; id <= 3; id++ {
		moved := d.daysIn(filepath.Join(d.cfg[id].Dir, "moved"))
		kept := d.daysIn(filepath.Join(d.journal(id), "records"))
		fetched := slices.ContainsFunc(kept, func(day string) bool { return strings.HasSuffix(day, "DAY1") })
		if len(moved) != stored.moved || stored.moved > 0 && fetched {
			t.Errorf("replica %d has the days %q, and has moved %q; want %d moved", id, kept, moved, stored.moved)
		}
	}
}

// checkTrades checks that the records have all stored trades, also of a release without exports,
// and one more trade with the oldest open order.
func (d *durable) checkTrades(id int) {
	d.t.Helper()
	trades := slices.DeleteFunc(d.rows(d.export(id, "trades --day all")),
		func(row map[string]string) bool { return row["event"] != "trade" })
	const stored = openDay * dailyTrades
	if len(trades) != stored+1 {
		d.t.Fatalf("the records have %d trades, want %d", len(trades), stored+1)
	}
	for i, trade := range trades {
		if got, want := trade["buy_client_order_id"], fmt.Sprint("o1-", i); got != want {
			d.t.Errorf("trade %d has filled the order %s, want %s", i+1, got, want)
		}
	}
}
