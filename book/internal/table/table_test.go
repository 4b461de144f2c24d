package table

import (
	"slices"
	"testing"
	"unsafe"
)

// Make must clear a reused table completely, whether or not the table ends at the boundary of a
// large page.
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

// Next names the spans of a table's memory that will be written soon. While the table fills, these
// spans must follow each other without a gap or an overlap. They must reach at least one large page
// beyond the used part, or to the end of the table.
func TestEachPageIsAskedForOnce(t *testing.T) {
	for _, words := range []int{0, 100, largePage / 8, 5*largePage/8 + 77} {
		all, asked, end := Make[uint64](words, nil), Asked(0), uintptr(0)
		for front := 0; front <= words; front += 1000 {
			for _, s := range Next(nil, all, front, &asked) {
				if s.At != unsafe.Pointer(&all[end/8]) {
					t.Fatalf("%d words, at %d: the span does not begin where the last one ended", words, front)
				}
				end += s.Bytes
			}
			if want := min(8*front+largePage, 8*words); int(end) < want || int(end) > min(want+largePage, 8*words) {
				t.Fatalf("%d words, at %d: %d bytes were asked for", words, front, end)
			}
		}
		if again := Whole(nil, all, &asked); len(again) > 0 {
			t.Errorf("%d words: %d bytes are asked for again", words, again[0].Bytes)
		}
	}
}
