package release

import (
	"os"
	"runtime/debug"
	"slices"
	"testing"
)

func TestTheCommitComesFromTheBuild(t *testing.T) {
	c := CommitOf(&debug.BuildInfo{Settings: []debug.BuildSetting{
		{Key: "vcs.revision", Value: "0123456789abcdef0123"},
		{Key: "vcs.time", Value: "2027-01-31T09:30:00Z"},
		{Key: "vcs.modified", Value: "true"},
	}})
	if got, want := c.String(), Version+" (commit 0123456789ab with changes, 2027-01-31)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got, want := (Commit{}).String(), Version+" (commit unknown)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestASourceArchiveNamesItsCommit(t *testing.T) {
	c := archivedCommit("0123456789abcdef0123 2027-01-31T23:30:00-05:00")
	if got, want := c.String(), Version+" (commit 0123456789ab, 2027-02-01)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if c := archivedCommit("$Format:%H %cI$"); c != (Commit{}) {
		t.Errorf("the placeholder gives %+v", c)
	}
	if got, want := CommitOf(new(debug.BuildInfo)), archivedCommit(archived); got != want {
		t.Errorf("a build outside a checkout has %+v, want %+v", got, want)
	}
	if text, err := os.ReadFile(".gitattributes"); string(text) != "archive.go export-subst\n" {
		t.Errorf("git does not fill in archive.go: %q, %v", text, err)
	}
}

func TestMembersAreGroupedByTheirProgram(t *testing.T) {
	newer, older := Describe("1.1.0", "0123456789abcdef", false), Describe("1.0.0", "", false)
	got := Members(map[int]string{1: newer, 2: older, 10: newer})
	want := []string{
		"version 1.1.0 (commit 0123456789ab): replicas 1, 10",
		"version 1.0.0 (commit unknown): replica 2",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
