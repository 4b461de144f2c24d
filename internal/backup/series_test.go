package backup

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestOnlyACurrentBackupReplacesOlderOnes(t *testing.T) {
	from, dir := unpack(t, newBackup), t.TempDir()
	name := func(day string) string { return "2020-01-" + day + "T000000Z" }
	must(t, os.Mkdir(filepath.Join(dir, name("01")), 0o700)) // This folder is no backup.
	for _, step := range []struct {
		day     string
		present Present
		fails   error
		want    []string
	}{
		{"03", Present{}, nil, []string{name("03")}},
		{"04", Present{}, nil, []string{name("03"), name("04")}},
		{"05", Present{Doubt: "no quorum"}, ErrNotCurrent, []string{name("03"), name("04"), unconfirmed}},
		{"06", Present{}, nil, []string{name("04"), name("06")}},
		{"02", Present{}, nil, []string{name("02"), name("06")}}, // The clock was set back.
	} {
		o := options()
		o.Present = step.present
		_, err := Add(t.Context(), from, filepath.Join(dir, name(step.day)), 2, o)
		got, _ := filepath.Glob(filepath.Join(dir, "*"))
		for i := range got {
			got[i] = filepath.Base(got[i])
		}
		if want := append([]string{name("01")}, step.want...); !errors.Is(err, step.fails) || !slices.Equal(got, want) {
			t.Errorf("day %s: got %v and %v, want %v and %v", step.day, got, err, want, step.fails)
		}
	}
}

func TestASeriesRemovesOnlyItsOwnBackups(t *testing.T) {
	dir := t.TempDir()
	text, err := (&manifest{Format: manifestFormat, Cluster: "exchange", ClusterID: "another"}).encode()
	must(t, err)
	files := []string{"2020-01-01T000000Z/" + manifestName, "2020-01-02T000000Z", "unconfirmed/trades.csv"}
	for _, name := range files {
		must(t, os.MkdirAll(filepath.Join(dir, filepath.Dir(name)), 0o700))
		must(t, os.WriteFile(filepath.Join(dir, name), text, 0o600))
	}
	c, err := Add(t.Context(), unpack(t, newBackup), NextIn(dir), 1, options())
	must(t, err)
	for _, name := range files {
		if _, err := os.Stat(filepath.Join(dir, name)); err != nil {
			t.Error(err)
		}
	}
	if !strings.HasSuffix(strings.Join(c.Warnings, "\n"), "remove them: 2020-01-01T000000Z") {
		t.Errorf("the warnings are %q", c.Warnings)
	}
}
