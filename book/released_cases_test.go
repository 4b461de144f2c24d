package book

import (
	"bytes"
	"compress/gzip"
	"encoding/gob"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Old journals must replay with their original results. So the files testdata/vN/*.cases hold lists
// of commands, called cases, with the results that the release of cluster version N computed.
// contributing/HACKING.md says how a release adds its files.
//
// An earlier release records its results with a copy of this file. So this file may use only the
// package's exported names, and nothing from other test files.

// A storedCase is a list of commands for an empty market, with their results. A file has a slice of
// cases, encoded with gob and compressed with gzip. Gob finds fields by name, so rename no field.
type storedCase struct {
	Name     string // the test or story that the commands come from
	Limits   Limits
	Commands [][]byte
	Results  []storedResult // the results of the last commands
	Snapshot uint32         // the CRC-32 of the snapshot after the last command
}

// A storedResult has the encoded events of one command, and the hash of the state after it. The
// state includes a rolling hash of all events so far, which covers those that are not stored.
type storedResult struct {
	Events []byte
	Hash   uint64
}

// maxStoredEvents is how many events of a command a storedResult has. It must never change.
const maxStoredEvents = 16

// resultsToStore returns how many of the last commands get a storedResult. A long case has a large
// state, which is slow to hash.
func (c storedCase) resultsToStore() int {
	if len(c.Commands) > 500 {
		return 2
	}
	return len(c.Commands)
}

func TestComputesWhatReleasesComputed(t *testing.T) {
	// The newest version gets its files when it is released.
	for version := VenueVersion; version <= int(KnownBehaviour()); version++ {
		files, err := filepath.Glob(fmt.Sprintf("testdata/v%d/*.cases", version))
		if err != nil || len(files) == 0 && version < int(KnownBehaviour()) {
			t.Errorf("cluster version %d has no stored cases: record them with its release", version)
		}
		for _, file := range files {
			t.Run(strings.TrimPrefix(file, "testdata/"), func(t *testing.T) {
				t.Parallel()
				for _, stored := range readCases(t, file) {
					if err := stored.compare(t, stored.played(t, len(stored.Results))); err != nil {
						t.Errorf("%s: %v", stored.Name, err)
					}
				}
			})
		}
	}
}

// TestRecordCases plays the cases of the files CASES_FROM, a pattern, under this program's newest
// cluster version. It writes them with their results into the new file CASES_TO.
func TestRecordCases(t *testing.T) {
	from, to := os.Getenv("CASES_FROM"), os.Getenv("CASES_TO")
	if from == "" && to == "" {
		t.Skip("set CASES_FROM and CASES_TO to record cases")
	}
	files, err := filepath.Glob(from)
	if err != nil || len(files) == 0 {
		t.Fatalf("CASES_FROM=%s matches no file", from)
	}
	var cases []storedCase
	for _, file := range files {
		for _, c := range readCases(t, file) {
			c = c.underNewestVersion(t)
			cases = append(cases, c.played(t, c.resultsToStore()))
		}
	}
	writeCases(t, to, cases)
}

// underNewestVersion returns the case with its highest cluster version replaced by the newest one
// that this program knows. A case of a later release ends before the first command that this
// program cannot decode, or whose reason it does not know, because no journal of this program has
// such a command.
func (c storedCase) underNewestVersion(t *testing.T) storedCase {
	var commands []Command
	var highest byte
	for i, encoded := range c.Commands {
		var command Command
		_, err := DecodeCommand(encoded, &command)
		if err == nil && command.Reason.String() == Reason(math.MaxUint8).String() {
			err = fmt.Errorf("the reason %d is unknown", command.Reason)
		}
		if err != nil {
			t.Logf("%s ends before command %d: %v", c.Name, i+1, err)
			break
		}
		if command.Kind == RaiseBehaviour {
			highest = max(highest, command.Code)
		}
		commands = append(commands, command)
	}
	c.Commands = nil
	for _, command := range commands {
		if command.Kind == RaiseBehaviour && command.Code >= min(highest, KnownBehaviour()) {
			command.Code = KnownBehaviour()
		}
		c.Commands = append(c.Commands, command.AppendTo(nil))
	}
	return c
}

// played returns the case with the results that this program computes for its last commands.
func (c storedCase) played(t *testing.T, last int) storedCase {
	m := InitialMarket(c.Limits)
	c.Results = nil
	var events []Event
	for i := range c.Commands {
		events = m.Apply(c.command(t, i), events[:0])
		if len(c.Commands)-i > last {
			continue
		}
		result := storedResult{Hash: m.Hash()}
		for k := range min(len(events), maxStoredEvents) {
			result.Events = events[k].AppendTo(result.Events)
		}
		c.Results = append(c.Results, result)
	}
	c.Snapshot = crc32.ChecksumIEEE(m.AppendSnapshot(nil))
	return c
}

func (c storedCase) command(t *testing.T, i int) *Command {
	command := new(Command)
	if _, err := DecodeCommand(c.Commands[i], command); err != nil {
		t.Fatalf("%s: command %d: %v", c.Name, i+1, err)
	}
	return command
}

// compare returns the first difference between the stored results and those of a replay.
func (c storedCase) compare(t *testing.T, replay storedCase) error {
	first := len(c.Commands) - len(c.Results)
	for i, stored := range c.Results {
		if err := stored.compare(replay.Results[i]); err != nil {
			return fmt.Errorf("after command %d, %+v:\n%w", first+i+1, *c.command(t, first+i), err)
		}
	}
	if c.Snapshot != replay.Snapshot {
		return errors.New("the snapshot has other bytes than the release wrote")
	}
	return nil
}

func (r storedResult) compare(replay storedResult) error {
	for was, is := r.Events, replay.Events; !bytes.Equal(was, is); {
		n, err := DecodeEvent(was, new(Event))
		if err != nil || !bytes.HasPrefix(is, was[:n]) {
			return fmt.Errorf("an event was\n%s\nand is now\n%s", firstEventText(was), firstEventText(is))
		}
		was, is = was[n:], is[n:]
	}
	if r.Hash != replay.Hash {
		return fmt.Errorf("the hash of the state was %016x, and is now %016x", r.Hash, replay.Hash)
	}
	return nil
}

func firstEventText(encoded []byte) string {
	if len(encoded) == 0 {
		return "absent"
	}
	var e Event
	if _, err := DecodeEvent(encoded, &e); err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%+v", e)
}

func readCases(t *testing.T, file string) (cases []storedCase) {
	t.Helper()
	compressed, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	r, err := gzip.NewReader(bytes.NewReader(compressed))
	if err == nil {
		err = gob.NewDecoder(r).Decode(&cases)
	}
	if err != nil || len(cases) == 0 {
		t.Fatalf("%s: read %d cases: %v", file, len(cases), err)
	}
	return cases
}

// writeCases refuses to replace a file, because the results of a release must never change.
func writeCases(t *testing.T, file string, cases []storedCase) {
	t.Helper()
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	w := gzip.NewWriter(f)
	err = gob.NewEncoder(w).Encode(cases)
	if err := errors.Join(err, w.Close(), f.Close()); err != nil {
		t.Fatal(err)
	}
}
