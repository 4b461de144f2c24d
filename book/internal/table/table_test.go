package table

import (
	"slices"
	"testing"
)

// A table may end at the end of a large page, or inside one.
func TestAnOldTableIsEmptied(t *testing.T) {
	for _, n := range []int{100, 2 * largePage, 2*largePage + 100, 4 * largePage} {
		old := Make[byte](n, nil)
		for i := range old {
			old[i] = 1
		}
		if at := slices.Index(Make(n, old), 1); at >= 0 {
			t.Errorf("a table of %d bytes keeps byte %d", n, at)
		}
	}
}
