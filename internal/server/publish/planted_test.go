//go:build planted

package publish

import "testing"

// failures counts what a test reports with Errorf, in place of failing.
type failures struct {
	testing.TB
	count int
}

func (f *failures) Errorf(string, ...any) { f.count++ }

func TestPlantedBugsOfSessionsAreFound(t *testing.T) {
	defer Plant("")
	Plant("an ended session is not served")
	found := &failures{TB: t}
	if endedSessionsAreServed(found); found.count == 0 {
		t.Error("not found")
	}
}
