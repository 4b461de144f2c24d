package ledger

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"exchange/book"
	"exchange/internal/config"
	"exchange/internal/records"
)

// removeOldDays lets some days leave the records, as they do with age.
func (s *story) removeOldDays(pattern string) {
	days, err := filepath.Glob(filepath.Join(s.dir, records.Dir, pattern))
	must(s.t, err)
	for _, day := range days {
		must(s.t, os.RemoveAll(day))
	}
	s.reader.Reconcile()
}

// checkPolls polls behind each of some rows, which are all that a query selects. A poll must fail
// exactly if it would lack a row.
func (s *story) checkPolls(q Query, all []Row) {
	s.t.Helper()
	q.Oldest, q.Limit = true, 1
	for i, row := range all[:len(all)-1] {
		q.Low = row.ID()
		page := s.list(q)
		if whole := len(page.Rows) == 1 && page.Rows[0].ID() == all[i+1].ID(); whole != (page.Missing == "") {
			s.t.Fatalf("%+v: the next row is found: %t, and the page says %q", q, whole, page.Missing)
		}
	}
}

func TestAPollFailsOnlyIfItHasMissedAnItem(t *testing.T) {
	s := newStory(t, 6)
	s.play(8)
	s.transfer(book.Transfer{Participant: customer(0), Currency: "XYZ", Amount: "5"})
	s.forget()
	s.start(largestMemtable)
	web := s.webQuery(0)
	web.Limit, web.Rising = 10_000, true
	fills := s.fills(web).Items
	check := func() {
		for _, q := range []Query{{Currency: "ABC"}, {Currency: "XYZ", Transfers: true}, {Transfers: true}} {
			q.Participant = customer(0)
			s.checkPolls(q, slices.DeleteFunc(slices.Clone(s.rows), func(r Row) bool {
				return r.Owner != q.Participant || q.Currency != "" && r.Currency != q.Currency ||
					q.Transfers && r.TransferID == ""
			}))
		}
		poll, removed := web, len(fills)-len(s.fills(web).Items)
		for missed := range 2 {
			poll.Low = FillPosition(&fills[removed-1-missed])
			if lacks := s.fills(poll).LacksUntil != 0; lacks != (missed > 0) {
				t.Errorf("a poll has missed %d fills, and fails: %t", missed, lacks)
			}
		}
	}
	for _, days := range []string{"*DAY[0-1]", "*DAY[2-3]"} {
		s.removeOldDays(days)
		check()
		s.start(largestMemtable)
		check()
	}
}

func TestAnAdvancedCursorNeedsNoWatermarks(t *testing.T) {
	s := newStory(t, 6)
	s.play(8)
	s.forget()
	s.start(largestMemtable)
	old := Query{Participant: customer(0), Currency: "XYZ", Transfers: true, Oldest: true, Limit: 10}
	old.Low = s.list(old).Rows[0].ID()
	advanced := old
	advanced.Low = s.list(old).Next
	s.removeOldDays("*DAY[0-2]")
	s.list(old)
	must(t, os.Truncate(filepath.Join(s.dir, config.StatementsDir, watermarksFile), 100))
	s.transfer(book.Transfer{Participant: customer(0), Currency: "XYZ", Amount: "5"})
	s.start(largestMemtable)
	if page := s.list(advanced); len(page.Rows) != 1 || page.Missing != "" {
		t.Errorf("the advanced cursor brings %d rows: %q", len(page.Rows), page.Missing)
	}
	if s.list(old).Missing == "" {
		t.Error("nothing proves that the old cursor has missed no row, but the page is called whole")
	}
}
