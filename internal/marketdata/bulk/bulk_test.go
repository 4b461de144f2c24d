package bulk

import (
	"testing"
	"time"
)

func TestReadersShareATenthOfTheProcessors(t *testing.T) {
	b, now := budget{processors: 2}, time.Unix(1, 0)
	for range 2 {
		for reader := range time.Duration(100) {
			if got, want := b.spend(slice, now), reader*5*slice; got != want {
				t.Fatalf("reader %d pauses for %v, want %v", reader, got, want)
			}
		}
		now = now.Add(time.Hour) // an idle hour must not add to the budget
	}
}
