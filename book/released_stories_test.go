package book

import (
	"os"
	"testing"

	"github.com/cockroachdb/datadriven"
)

// TestRecordStories writes the commands of all stories into the new file CASES_TO, with their
// results under the newest cluster version (released_cases_test.go).
func TestRecordStories(t *testing.T) {
	to := os.Getenv("CASES_TO")
	if to == "" {
		t.Skip("set CASES_TO to record the stories")
	}
	var cases []storedCase
	datadriven.Walk(t, "testdata/stories", func(t *testing.T, path string) {
		s := new(story)
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			s.t = t
			return s.run(d)
		})
		for _, c := range s.cases {
			cases = append(cases, c.underNewestVersion(t).played(t, c.resultsToStore()))
		}
	})
	if !t.Failed() {
		writeCases(t, to, cases)
	}
}

// beginCase starts to collect the commands of a new market. A case can set only the market's
// Limits, so EndAtOnce stands in for the story's option pieces.
func (s *story) beginCase(name string, pieces int) {
	c := storedCase{Name: name, Limits: s.limits}
	c.Limits.EndAtOnce = pieces
	s.cases = append(s.cases, c)
}

// addToCase collects a command, unless a test has created the market without the directive open.
func (s *story) addToCase(command *Command) {
	if len(s.cases) > 0 {
		c := &s.cases[len(s.cases)-1]
		c.Commands = append(c.Commands, command.AppendTo(nil))
	}
}
