package export

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"exchange/internal/export/table"
)

func TestAnOpenDayIsCompleteOnlyIfTheRecordsAreCurrent(t *testing.T) {
	v := threeDays(t)
	lacks := func(source Source, s Selection) string {
		all, err := Open(source)
		must(t, err)
		q, err := all.Query(t.Context(), s)
		if err != nil {
			return err.Error()
		}
		trades, err := q.WriteTrades(t.Context(), table.CSV, io.Discard)
		if err != nil {
			return err.Error()
		}
		return strings.Join(trades.Missing, "; ")
	}
	const open, early, future = "before the end of the day DAY3", "are missing", "has not come yet"
	cases := []struct {
		selection                Selection
		backup, replica, current string // what the answer lacks
	}{
		{Selection{}, "", open, ""},
		{Selection{Day: AllDays}, "", open, ""},
		{Selection{Day: "DAY2"}, "", "", ""},
		{Selection{Day: "2021-03-02"}, "", "", ""},
		{Selection{Day: "DAY3"}, open, open, ""},
		{Selection{Day: "today"}, open, open, ""},
		{Selection{Day: "yesterday"}, "may not be today", "may not be today", ""},
		{Selection{From: "2021-03-02"}, open, open, ""},
		{Selection{To: "2021-04-01"}, early, open, ""},
		{Selection{To: "2999-01-01"}, early, open, future},
	}
	check := func(doubt string, s Selection, want string) {
		t.Helper()
		source := v.source()
		source.Doubt = doubt
		name := fmt.Sprintf("%+v with the doubt %q", s, doubt)
		if got := lacks(source, s); !strings.Contains(got, want) || (want == "" && got != "") {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
		source.AllowEarlyEnd = true
		if got := lacks(source, s); got != "" {
			t.Errorf("%s, and an early end allowed: %s", name, got)
		}
	}
	for _, c := range cases {
		check("a replica", c.selection, c.replica)
		check("", c.selection, c.current)
	}
	must(t, os.Remove(filepath.Join(v.dir, "epoch"))) // A backup lacks this file.
	for _, c := range cases {
		check("a backup", c.selection, c.backup)
	}
}
