package state

import (
	"testing"

	"exchange/internal/store/reports"
)

// What a replica says that it has, its source understands.
func TestSince(t *testing.T) {
	has := storePositions{feed: 17, reports: []reports.LastReport{{Number: 9, Command: 41}, {}, {Number: 5, Command: 40}, {}, {Number: 1 << 40, Command: 1 << 50}}}
	if got := parseStorePositions(has.String()); got.String() != has.String() || got.feed != 17 || got.newest() != 1<<50 {
		t.Errorf("%s was read as %s", has.String(), got.String())
	}
	for _, text := range []string{"", "x", "3-", "3-1.2", "3-99999999.1.1"} {
		if got := parseStorePositions(text); len(got.reports) != 0 {
			t.Errorf("%q was read as %s", text, got.String())
		}
	}
}
