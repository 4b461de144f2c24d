package endtoend

import (
	"bytes"
	"encoding/json"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"exchange/book"
	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/internal/inspect"
)

// journalFindings is a part of what journal verify --json prints.
type journalFindings struct {
	Kind   string
	Damage []struct {
		First  uint64 `json:"first_entry"`
		Last   uint64 `json:"last_entry"`
		File   string
		Offset int64
	}
}

// writeJournal writes a new leader's entry and then entries with one order each.
func writeJournal(t *testing.T, orders int) (dir string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "replica-1.journal")
	j, err := journal.Open(dir, journal.Options{})
	if err != nil {
		t.Fatal(err)
	}
	at := consensus.Position{}
	add := func(payload []byte) {
		at.Index, at.Chain = at.Index+1, crc32.Update(at.Chain, crc32.MakeTable(crc32.Castagnoli), payload)
		if !j.Append(journal.Record{After: at, Epoch: 1, Version: 2, Payload: payload}) {
			t.Fatal(j.Err())
		}
	}
	add([]byte{1})
	for i := range orders {
		c := book.Command{Kind: book.Enter, Session: 3, Instrument: 1, Side: book.Sell, TIF: book.GoodTillCancel, Qty: 100 + int64(i), Price: 1001,
			Time: time.Date(2027, 1, 31, 9, 30, i, 0, time.UTC).UnixNano()}
		copy(c.ClientID[:], "order, 1")
		add(c.AppendTo([]byte{2}))
	}
	if err := j.SaveSnapshot(at, 1, 2, strings.NewReader("a state")); err != nil {
		t.Fatal(err)
	}
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestJournalCommands(t *testing.T) {
	dir := writeJournal(t, 30)
	expectOutput(t, 0, []string{"journal", "ls", "--dir", dir}, "entries 1 to 31\nclosed: it has everything", "0000000001.segment  entries 1 to 31", "after entry 31")
	expectOutput(t, 0, []string{"journal", "verify", "--dir", dir}, "entries 1 to 31, 1 snapshots", "no damage")
	expectOutput(t, 0, []string{"journal", "dump", "--dir", dir, "--to", "2"}, "entry 1  epoch 1  cluster version 2  new-leader\n",
		`entry 2  epoch 1  cluster version 2  2027-01-31T09:30:00Z  enter  session 3  instrument 1  sell limit gtc  100 lots  1001 ticks  "order, 1"`+"\n")
	out, _, _ := run(t, "", "journal", "dump", "--dir", dir, "--from", "31", "--json")
	var row inspect.Row
	if err := json.Unmarshal([]byte(out), &row); err != nil || row.Entry != 31 || row.Qty != 129 {
		t.Errorf("dump --json: %v, %+v in %s", err, row, out)
	}
	file := filepath.Join(t.TempDir(), "day.csv")
	expectOutput(t, 0, []string{"journal", "export", "--dir", dir, "-o", file}, "31 commands")
	csv, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if lines := strings.Split(string(csv), "\n"); len(lines) != 33 || lines[2] != `2,1,2,2027-01-31T09:30:00Z,enter,3,1,sell,limit,gtc,100,1001,"order, 1",,` {
		t.Errorf("the export has %d lines, the third is %q", len(lines), lines[2])
	}
}

// One changed bit is found, with the entry and the place, by each command that meets it.
func TestJournalCommandsFindDamage(t *testing.T) {
	dir := writeJournal(t, 30)
	name := filepath.Join(dir, "0000000001.segment")
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	const begin = 8192 + 2000
	place := begin + bytes.Index(b[begin:], []byte("order, 1")) // in a command: a mark has no entry
	b[place] ^= 1
	if err := os.WriteFile(name, b, 0o600); err != nil {
		t.Fatal(err)
	}
	out, errs, status := run(t, "", "journal", "verify", "--dir", dir, "--json")
	var found journalFindings
	if err := json.Unmarshal([]byte(out), &found); err != nil || status != exitFailed || len(found.Damage) != 1 {
		t.Fatalf("status %d, error %v, %+v\n%s", status, err, found, errs)
	}
	if d := found.Damage[0]; d.First == 0 || d.First != d.Last || d.File != name || d.Offset < int64(place-200) || d.Offset > int64(place) {
		t.Errorf("%+v, want the entry of byte %d", d, place)
	}
	refused(t, exitFailed, []string{"journal", "dump", "--dir", dir}, "the journal is damaged: record ", "repair it with the records of another replica")
}

func TestJournalCommandsRefuse(t *testing.T) {
	dir := writeJournal(t, 1)
	refused(t, exitCannotRun, []string{"journal", "ls"}, "--dir or --config is missing")
	refused(t, exitCannotRun, []string{"journal", "ls", "--dir", t.TempDir()}, "there is no journal")
	refused(t, exitCannotRun, []string{"journal", "ls", "--dir", dir + "x"}, "there is no journal")
	refused(t, exitCannotRun, []string{"journal", "dump", "--dir", dir, "--from", "3"}, "--from 3: the journal has entries 1 to 2")
	refused(t, exitCannotRun, []string{"journal", "export", "--dir", dir}, "-o FILE is missing")
	refused(t, exitCannotRun, []string{"journal"}, "a command is missing; choose one of: dump, export, ls, verify")
}
