//go:build planted

package publish

import (
	"testing"

	"exchange/internal/planted"
)

// failures is a testing.TB that counts the calls of Errorf instead of failing the test.
type failures struct {
	testing.TB
	count int
}

func (f *failures) Errorf(string, ...any) { f.count++ }

func TestPlantedBugsOfSessionsAreFound(t *testing.T) {
	defer planted.Plant("")
	planted.Plant("an ended session is not served")
	found := &failures{TB: t}
	endedSessionsAreServed(found)
	if found.count == 0 {
		t.Error("not found")
	}
}
