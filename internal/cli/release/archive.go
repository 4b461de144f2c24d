package release

import (
	"strings"
	"time"
)

// archived is replaced with the commit and its time when `git archive` writes this file (see
// .gitattributes). So a program that is built from a source archive names its commit too.
const archived = "$Format:%H %cI$"

// archivedCommit parses the value of archived. In a checkout that is still the placeholder, and the
// result is zero.
func archivedCommit(text string) Commit {
	revision, date, _ := strings.Cut(text, " ")
	at, err := time.Parse(time.RFC3339, date)
	if err != nil {
		return Commit{}
	}
	return Commit{Revision: revision, Time: at.UTC()}
}
