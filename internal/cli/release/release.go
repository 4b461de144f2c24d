// Package release says from which source a program of this module was built, and where it runs.
package release

import (
	"cmp"
	"runtime/debug"
	"strings"
	"sync"
	"time"
)

// Version is that of all programs of the module.
const Version = "2.1.0"

// Commit is the source of a program: a git checkout, or an archive that git has written.
type Commit struct {
	Revision string    // empty: unknown, as with `go run`
	Time     time.Time // of the commit, UTC
	Changed  bool      // the checkout had changes that were not committed
}

// Undated is the date in the packages of a program whose commit is unknown.
var Undated = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// Built is the commit of this program.
var Built = sync.OnceValue(func() (c Commit) {
	if info, ok := debug.ReadBuildInfo(); ok {
		c = CommitOf(info)
	}
	return c
})

// CommitOf finds the commit of a program that was built from this source.
func CommitOf(info *debug.BuildInfo) (c Commit) {
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			c.Revision = s.Value
		case "vcs.time":
			c.Time, _ = time.Parse(time.RFC3339, s.Value)
		case "vcs.modified":
			c.Changed = s.Value == "true"
		}
	}
	if c.Revision == "" {
		return archivedCommit(archived)
	}
	return c
}

// String is the version with the commit and its date.
func (c Commit) String() string {
	text := Describe(Version, c.Revision, c.Changed)
	if c.Time.IsZero() {
		return text
	}
	return strings.TrimSuffix(text, ")") + ", " + c.Time.Format(time.DateOnly) + ")"
}

// Describe names a program by its version and commit, like "1.0.0 (commit 0123456789ab)".
func Describe(version, revision string, changed bool) string {
	commit := cmp.Or(revision[:min(len(revision), 12)], "unknown")
	if changed {
		commit += " with changes"
	}
	return version + " (commit " + commit + ")"
}
