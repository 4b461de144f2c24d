package state

import (
	"bytes"
	"io"
	"testing"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/store/archive"
)

// sourceWithReports returns a state in which the history marks and session 1 have three archived
// blocks each.
func sourceWithReports(t *testing.T, version uint8) Source {
	cfg := config.Default()
	cfg.Limits.Orders, cfg.Limits.ClientIDs = 1024, 4096
	stored, err := LoadStored(&cfg, nil)
	if err != nil {
		t.Fatal(err)
	}
	s := stored.staged
	s.Market.Apply(&book.Command{Kind: book.RaiseBehaviour, Code: version}, nil)
	for n := range uint64(3 * archive.BlockMessages) {
		for _, session := range []uint16{historySession, 1} {
			s.Outbox.Reports.Append(&book.Event{Kind: book.Accepted, Session: session, OutSeq: n + 1, Index: n})
		}
	}
	a := archive.New(archive.Options{Dir: t.TempDir(), Sources: s.Outbox.Reports.Sources, Warn: func(error) {}})
	if err := a.Flush(func() bool { return true }); err != nil {
		t.Fatal(err)
	}
	return Source{Market: s.Market, Outbox: &s.Outbox, Archive: a, IDs: s.options.IDs, Limits: cfg.BookLimits(),
		Memory: new(Memory)}
}

func trimmedSnapshot(t *testing.T, source Source, copyMarket func(*Copy) error) (*Copy, []byte) {
	var snapshot bytes.Buffer
	c, err := source.State("")
	if err == nil {
		err = copyMarket(c)
	}
	if err == nil {
		c.Trim()
		_, err = c.WriteTo(&snapshot)
	}
	if err != nil {
		t.Fatal(err)
	}
	return c, snapshot.Bytes()
}

// A replica may take a snapshot of stored data before the cluster version has risen.
func TestSnapshotsOmitArchivedReports(t *testing.T) {
	const want = 2*archive.BlockMessages + 1
	for _, version := range []uint8{16, book.NewestVersion} {
		source := sourceWithReports(t, version)
		_, snapshot := trimmedSnapshot(t, source, (*Copy).Copy)
		stored, err := LoadStored(source.Outbox.cfg, bytes.NewReader(snapshot))
		if err != nil {
			t.Fatal(err)
		}
		o := &stored.staged.Outbox
		if first, _ := o.Reports.Kept(1); first != want || len(o.HistoryMarks()) != 3*archive.BlockMessages {
			t.Errorf("version %d: reports from %d, want %d; %d history marks", version, first, want, len(o.HistoryMarks()))
		}
	}
}

func TestARebuiltCopyIsEqualAndWrittenOnce(t *testing.T) {
	source := sourceWithReports(t, book.KnownBehaviour())
	_, want := trimmedSnapshot(t, source, (*Copy).Copy)
	c, got := trimmedSnapshot(t, source, func(c *Copy) error {
		second := c.Rebuild()
		if err := second.Restore(bytes.NewReader(want)); err != nil {
			return err
		}
		return second.Copy()
	})
	if !bytes.Equal(got, want) {
		t.Error("the rebuilt snapshot differs")
	}
	if _, err := c.WriteTo(io.Discard); err == nil {
		t.Error("the copy is written after its memory was freed")
	}
}

func TestARebuildPausesUnlessItIsOvertaken(t *testing.T) {
	source := sourceWithReports(t, book.KnownBehaviour())
	_, earlier := trimmedSnapshot(t, source, (*Copy).Copy)
	tick := book.Command{Kind: book.Tick}
	source.Market.Apply(&tick, nil)
	for _, overtaken := range []bool{false, true} {
		c, err := source.State("")
		if err != nil {
			t.Fatal(err)
		}
		second, pauses := c.Rebuild().(*rebuiltMarket), 0
		second.pause = func() { pauses++ }
		second.HurryWhen(func() bool { return overtaken })
		check := func(step string, err error) {
			if err != nil || (pauses == 0) != overtaken {
				t.Errorf("%s, overtaken %v: %d pauses, %v", step, overtaken, pauses, err)
			}
			pauses = 0
		}
		check("restore", second.Restore(bytes.NewReader(earlier)))
		check("replay", second.Apply(tick.AppendTo(nil)))
		check("copy", second.Copy())
	}
}
