package ledger

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/records"
)

func TestAListFailsWhileItsArchiveIsMissing(t *testing.T) {
	s, archive := newStory(t, 10), filepath.Join(t.TempDir(), "archive")
	s.watching = s.keeper
	s.play(7)
	s.forget()
	s.start(largestMemtable)
	s.check()
	closed, err := records.Closed(s.dir)
	must(t, err)
	for _, day := range closed[:3] {
		_, err := records.Move(t.Context(), day, archive, nil)
		must(t, err)
	}
	rename := func(from, to string) {
		must(t, errors.Join(os.Rename(from, to), s.keeper.Scrub(t.Context())))
		s.reader.Reconcile()
	}
	rename(archive, archive+"-away")
	s.check() // the files for statements are still here

	s.stop()
	first := s.files()[0]
	must(t, os.Rename(first, filepath.Join(archive+"-away", "file")))
	must(t, os.Symlink(filepath.Join(archive, "file"), first))
	s.start(largestMemtable)
	for err = ErrMaking; err == ErrMaking; {
		_, err = s.reader.List(s.look, Query{Participant: customer(0), Limit: 10_000})
	}
	if newest := s.list(Query{Participant: customer(0), Limit: 10}); !errors.Is(err, ErrGap) ||
		!strings.Contains(err.Error(), "The items until 20") || len(newest.Rows) != 10 {
		t.Errorf("all rows: %v; the newest: %+v", err, newest)
	}
	rename(archive+"-away", archive)
	s.check()
	if _, err := os.Readlink(first); err != nil {
		t.Errorf("the moved file was made again: %v", err)
	}
}
