package backup

import (
	"context"
	"errors"
	"hash/crc32"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"exchange/book"
	"exchange/consensus"
	"exchange/consensus/journal"
	"exchange/internal/config"
	"exchange/internal/server"
	"exchange/internal/testnet"

	"github.com/rs/zerolog"
)

// The directories of ../testdata/stored: the file, and the place in it.
var (
	newBackup  = [2]string{"backup-format-1", "backup"}
	oldBackup  = [2]string{"backup-7c40319", "backup"}
	replicaDir = [2]string{"cluster-7c40319", "replica-2/replica-2.journal"}
)

const (
	snapshotFile = "00000000000000000169.snapshot"
	indexFile    = "archive/session-1.index1"
	blocksFile   = "archive/session-1.blocks1"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func unpack(t *testing.T, stored [2]string) string {
	t.Helper()
	dir := t.TempDir()
	if out, err := exec.Command("tar", "-xzf", "../endtoend/testdata/stored/"+stored[0]+".tar.gz", "-C", dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return filepath.Join(dir, stored[1])
}

func options() Options {
	c := config.Default()
	c.Cluster, c.Limits.Orders, c.Limits.ClientIDs, c.Limits.ReportsPerSession = "durable", 1000, 10_000, 1024
	return Options{Config: &c}
}

func filesIn(t *testing.T, dir string) (names []string) {
	must(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			names = append(names, name)
		}
		return err
	}))
	return names
}

func rewrite(t *testing.T, name string, change func([]byte) []byte) {
	b, err := os.ReadFile(name)
	must(t, err)
	must(t, os.WriteFile(name, change(b), 0o600))
}

func flip(at func(size int) int) func(*testing.T, string) {
	return func(t *testing.T, name string) {
		rewrite(t, name, func(b []byte) []byte {
			b[at(len(b))] ^= 1
			return b
		})
	}
}

func cut(to func(size int) int) func(*testing.T, string) {
	return func(t *testing.T, name string) { rewrite(t, name, func(b []byte) []byte { return b[:to(len(b))] }) }
}

var harms = map[string]func(t *testing.T, name string){
	"removed":        func(t *testing.T, name string) { must(t, os.Remove(name)) },
	"emptied":        cut(func(int) int { return 0 }),
	"halved":         cut(func(size int) int { return size / 2 }),
	"a byte shorter": cut(func(size int) int { return size - 1 }),
	"first byte":     flip(func(int) int { return 0 }),
	"middle byte":    flip(func(size int) int { return size / 2 }),
	"last byte":      flip(func(size int) int { return size - 1 }),
}

// refused checks that Verify and a copy both refuse a directory, and gives what they say.
func refused(t *testing.T, dir string, copy func(context.Context, string, string, Options) (*Copied, error)) (said [2]string) {
	t.Helper()
	r, err := Verify(t.Context(), dir, options())
	if err == nil && len(r.Faults) == 0 {
		t.Fatal("Verify finds nothing")
	} else if err == nil {
		err = &NotWhole{Faults: r.Faults}
	}
	said[0] = err.Error()
	to := filepath.Join(t.TempDir(), "copy")
	if _, err = copy(t.Context(), dir, to, options()); err == nil {
		t.Fatal("it is copied")
	}
	if _, left := os.Stat(to); left == nil {
		t.Errorf("the copy has left %v", filesIn(t, to))
	}
	said[1] = err.Error()
	return said
}

func names(t *testing.T, said [2]string, what string) {
	t.Helper()
	if !strings.Contains(said[0], what) || !strings.Contains(said[1], what) {
		t.Errorf("%q is missing in\n%s\nor in\n%s", what, said[0], said[1])
	}
}

// whole checks that Verify finds no fault, and gives its report.
func whole(t *testing.T, dir string) *Report {
	t.Helper()
	r, err := Verify(t.Context(), dir, options())
	must(t, err)
	if len(r.Faults) > 0 {
		t.Fatal(r.Faults)
	}
	return r
}

// eachHarm does each harm to one file of each kind, and then puts the file back.
func eachHarm(t *testing.T, dir string, files []string, check func(t *testing.T, file, harm string)) {
	files = slices.CompactFunc(files, func(a, b string) bool { return filepath.Ext(a) == filepath.Ext(b) })
	if len(files) < 4 {
		t.Fatalf("the directory has only %v", files)
	}
	for _, file := range files {
		name := filepath.Join(dir, file)
		sound, err := os.ReadFile(name)
		must(t, err)
		for harm, do := range harms {
			t.Run(file+" "+harm, func(t *testing.T) {
				do(t, name)
				check(t, file, harm)
			})
			must(t, os.WriteFile(name, sound, 0o600))
		}
	}
	whole(t, dir)
}

func TestEachHarmToABackupIsNamed(t *testing.T) {
	t.Parallel()
	dir := unpack(t, newBackup)
	eachHarm(t, dir, filesIn(t, dir), func(t *testing.T, file, _ string) { names(t, refused(t, dir, Restore), file) })
}

func TestEachHarmToABackupWithoutManifestIsFound(t *testing.T) {
	if !testnet.Long {
		t.Skip("it takes seconds, and runs with the tag long")
	}
	t.Parallel()
	dir := unpack(t, oldBackup)
	eachHarm(t, dir, filesIn(t, dir), func(t *testing.T, _, _ string) { refused(t, dir, Restore) })
	if r := whole(t, dir); r.Kind != OldBackup || len(r.Warnings) != 1 || !strings.Contains(r.Warnings[0], "no manifest") {
		t.Errorf("%+v", r)
	}
}

// The segment begins with the first entry, so a start needs no snapshot. One that is damaged is
// still not copied.
func TestEachHarmToTheSourceIsNamed(t *testing.T) {
	if !testnet.Long {
		t.Skip("it takes seconds, and runs with the tag long")
	}
	t.Parallel()
	dir := unpack(t, replicaDir)
	files := slices.DeleteFunc(filesIn(t, dir), func(name string) bool { return !strings.Contains(name, "/") })
	eachHarm(t, dir, append(files, snapshotFile), func(t *testing.T, file, harm string) {
		if file == snapshotFile && (harm == "removed" || harm == "emptied" || harm == "first byte") {
			c, err := Write(t.Context(), dir, filepath.Join(t.TempDir(), "backup"), options())
			must(t, err)
			if c.Snapshot != 0 || c.Index != 177 {
				t.Errorf("from the older snapshot: %+v", c)
			}
			return
		}
		names(t, refused(t, dir, Write), strings.TrimSuffix(file, filepath.Ext(file)))
	})
}

func TestFilesOfAnotherBackupAreRefused(t *testing.T) {
	t.Parallel()
	other := filepath.Join(t.TempDir(), "other")
	_, err := Write(t.Context(), unpack(t, [2]string{"cluster-7c40319", "replica-3/replica-3.journal"}), other, options())
	must(t, err)
	for from, to := range map[string]string{
		"00000000000000000175.snapshot": "00000000000000000175.snapshot", "0000000002.segment": "0000000003.segment",
		"archive/output-00000001.blocks2": "archive/session-2.blocks1", manifestName: manifestName,
	} {
		dir := unpack(t, newBackup)
		b, err := os.ReadFile(filepath.Join(other, from))
		must(t, errors.Join(err, os.WriteFile(filepath.Join(dir, to), b, 0o600)))
		names(t, refused(t, dir, Restore), "belongs to another backup")
	}
	dir := unpack(t, newBackup)
	must(t, os.WriteFile(filepath.Join(dir, "notes.txt"), []byte("before the upgrade"), 0o600))
	whole(t, dir)
}

// Without the snapshot, only the replay shows that memory has dropped the first reports.
func TestTheEntriesRelyOnTheArchiveToo(t *testing.T) {
	t.Parallel()
	dir := unpack(t, replicaDir)
	must(t, errors.Join(os.Remove(filepath.Join(dir, snapshotFile)), os.RemoveAll(filepath.Join(dir, config.IDsDir))))
	whole(t, dir) // a start writes the ids again
	must(t, os.RemoveAll(filepath.Join(dir, config.ArchiveDir)))
	names(t, refused(t, dir, Write), "missing; messages 1 to 768")

	o := options()
	o.Config.Journal.ArchiveBytes = 0
	_, err := Write(t.Context(), dir, filepath.Join(t.TempDir(), "backup"), o)
	must(t, err)
}

func TestGapsThatWereChosenAreWarnings(t *testing.T) {
	t.Parallel()
	for says, choose := range map[string]func(dir string, o *Options){
		"--allow-gaps": func(_ string, o *Options) { o.AllowGaps = true },
		"removed to make room": func(dir string, _ *Options) {
			must(t, os.WriteFile(filepath.Join(dir, "archive/session-1.removed1"), nil, 0o600))
		},
	} {
		dir, o, to := unpack(t, replicaDir), options(), filepath.Join(t.TempDir(), "backup")
		must(t, errors.Join(os.Remove(filepath.Join(dir, indexFile)), os.Remove(filepath.Join(dir, blocksFile))))
		choose(dir, &o)
		_, err := Write(t.Context(), dir, to, o)
		must(t, err)
		c, err := Restore(t.Context(), to, filepath.Join(t.TempDir(), "journal"), options())
		must(t, err)
		if len(c.Warnings) != 1 || !strings.Contains(c.Warnings[0], says) {
			t.Errorf("%s: Restore says %q", says, c.Warnings)
		}
	}
	dir, o := unpack(t, replicaDir), options()
	must(t, os.RemoveAll(filepath.Join(dir, config.IDsDir)))
	o.AllowGaps = true
	if _, err := Write(t.Context(), dir, filepath.Join(t.TempDir(), "backup"), o); !errors.As(err, new(*NotWhole)) {
		t.Errorf("without ids: %v", err)
	}
}

// An older program removed a stream's first blocks without a note.
func TestAnOldBackupWithATrimmedArchiveIsRestored(t *testing.T) {
	t.Parallel()
	dir := unpack(t, oldBackup)
	rewrite(t, filepath.Join(dir, indexFile), func(b []byte) []byte {
		clear(b[:len(b)/5*3])
		return b
	})
	c, err := Restore(t.Context(), dir, filepath.Join(t.TempDir(), "journal"), options())
	must(t, err)
	if !strings.Contains(strings.Join(c.Warnings, "\n"), "messages 1 to 768") {
		t.Errorf("%q", c.Warnings)
	}
}

func TestABackupOfAnotherClusterNeedsItsName(t *testing.T) {
	t.Parallel()
	dir, to, o := filepath.Join(t.TempDir(), "year/month/backup"), filepath.Join(t.TempDir(), "journal"), options()
	_, err := Write(t.Context(), unpack(t, replicaDir), dir, Options{})
	must(t, err)
	o.Config.Cluster = "other"
	if _, err := Restore(t.Context(), dir, to, o); err == nil || !strings.Contains(err.Error(), "--from-cluster durable") {
		t.Fatal(err)
	}
	o.FromCluster = "durable"
	_, err = Restore(t.Context(), dir, to, o)
	must(t, err)
	if _, err := Restore(t.Context(), dir, to, o); err == nil || !strings.Contains(err.Error(), "is not empty") {
		t.Errorf("over a journal: %v", err)
	}
}

func TestALaterFormatIsRefused(t *testing.T) {
	t.Parallel()
	dir := unpack(t, newBackup)
	text, err := (&manifest{Format: manifestFormat + 1}).encode()
	must(t, errors.Join(err, os.WriteFile(filepath.Join(dir, manifestName), text, 0o600)))
	names(t, refused(t, dir, Restore), "it has format 2")
}

// What a killed copy leaves is refused, and the copy can be repeated there. One that is stopped
// leaves nothing.
func TestAnInterruptedCopy(t *testing.T) {
	if !testnet.Long {
		t.Skip("it takes seconds, and runs with the tag long")
	}
	t.Parallel()
	for from, copy := range map[string]func(context.Context, string, string, Options) (*Copied, error){
		unpack(t, replicaDir): Write, unpack(t, newBackup): Restore,
	} {
		to, o, killed := filepath.Join(t.TempDir(), "copy"), options(), map[string]string{}
		o.Progress = func(step string, _, _ int64) {
			if _, err := os.Stat(to); err == nil && killed[step] == "" {
				killed[step] = filepath.Join(t.TempDir(), "killed")
				must(t, os.CopyFS(killed[step], os.DirFS(to)))
			}
		}
		_, err := copy(t.Context(), from, to, o)
		must(t, err)
		if len(killed) < 5 {
			t.Fatalf("only the steps %v", killed)
		}
		for step, dir := range killed {
			names(t, refused(t, dir, Restore), journal.ErrUnfinished.Error())
			must(t, os.WriteFile(filepath.Join(dir, manifestName), []byte("{"), 0o600))
			_, err := copy(t.Context(), from, dir, options())
			must(t, err)
			if !slices.Equal(filesIn(t, dir), filesIn(t, to)) {
				t.Errorf("repeated after %s: %v, want %v", step, filesIn(t, dir), filesIn(t, to))
			}
			whole(t, dir)

			ctx, stop := context.WithCancel(t.Context())
			o.Progress = func(now string, _, _ int64) {
				if now == step {
					stop()
				}
			}
			dir = filepath.Join(t.TempDir(), "stopped")
			_, err = copy(ctx, from, dir, o)
			if _, left := os.Stat(dir); !errors.Is(err, context.Canceled) || left == nil {
				t.Errorf("stopped at %s: %v; something is left: %v", step, err, left == nil)
			}
			stop()
		}
	}
}

func TestWithoutAConfigurationTheTablesGrow(t *testing.T) {
	t.Parallel()
	commands := []book.Command{
		{Kind: book.RaiseBehaviour, Code: book.BoundsVersion}, book.Bounds{Orders: 1 << 20, ClientIDs: 1 << 22, PriceNodes: 1 << 16}.Command(),
		{Kind: book.ListInstrument, ClientID: book.ClientID{'A'}, Price: 1, Qty: 1}, {Kind: book.AddParticipant, ClientID: book.ClientID{'P'}},
		{Kind: book.AddSession, ClientID: book.ClientID{'S'}, OrigID: book.ClientID{'P'}, Protocol: book.FIX},
		{Kind: book.SystemEvent, Code: 'Q'}, {Kind: book.Logon, Session: 1, InSeq: 1},
	}
	for n := range growingConfigs()[0].Limits.Orders * 5 / 4 {
		c := book.Command{Kind: book.Enter, Session: 1, Epoch: 1, InSeq: uint64(n + 2), Instrument: 1, Type: book.Limit, TIF: book.Day, Price: 1, Qty: 1}
		copy(c.ClientID[:], strconv.Itoa(n))
		commands = append(commands, c)
	}
	dir := filepath.Join(t.TempDir(), "journal")
	must(t, journal.Fill(dir, journal.Options{}, func(j *journal.Journal) error {
		var at consensus.Position
		for entry := range slices.Chunk(commands, 1000) {
			payload := []byte{0}
			for i := range entry {
				payload = entry[i].AppendTo(payload)
			}
			at.Index, at.Chain = at.Index+1, crc32.Update(at.Chain, crc32.MakeTable(crc32.Castagnoli), payload)
			must(t, untilDone(j, func() bool { return j.Append(journal.Record{After: at, Payload: payload}) }))
		}
		return nil
	}))
	if _, err := Verify(t.Context(), dir, Options{Config: growingConfigs()[0]}); !errors.Is(err, book.ErrTables) {
		t.Errorf("with the smallest tables: %v", err)
	}
	r, err := Verify(t.Context(), dir, Options{})
	must(t, err)
	if len(r.Faults) != 1 || !r.Faults[0].InArchive { // so many reports need an archive
		t.Errorf("%+v", r)
	}
}

func TestAJournalWithoutEntriesGivesNoBackup(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	j, err := journal.Open(dir, journal.Options{})
	must(t, err)
	must(t, j.Close())
	names(t, refused(t, dir, Restore), "the journal has no entry")
	must(t, os.WriteFile(filepath.Join(dir, "epoch"), nil, 0o600))
	if _, err := Write(t.Context(), dir, filepath.Join(t.TempDir(), "copy"), options()); err == nil || !strings.Contains(err.Error(), "has no entry") {
		t.Errorf("backup: %v", err)
	}
}

func TestAReplicaDoesNotRunOnABackup(t *testing.T) {
	t.Parallel()
	cfg := *options().Config
	cfg.Dir, cfg.Journal.Dir = t.TempDir(), unpack(t, newBackup)
	for range 2 {
		if _, err := server.Open(&cfg, zerolog.Nop()); err == nil || !strings.Contains(err.Error(), "this is a backup") {
			t.Fatal(err)
		}
		_ = os.Remove(filepath.Join(cfg.Journal.Dir, manifestName)) // the segments still tell
	}
}
