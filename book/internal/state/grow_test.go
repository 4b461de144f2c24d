package state

import (
	"bytes"
	"testing"
)

func TestGrowKeepsTheBytes(t *testing.T) {
	for _, repeats := range []int{0, 1, copiedAtOnce / 2} {
		written := bytes.Repeat([]byte("seven b"), repeats)
		room := cap(written) + 1
		grown := Grow(written, room)
		if !bytes.Equal(grown, written) || cap(grown)-len(grown) < room {
			t.Errorf("%d bytes became %d others, with a capacity of %d", len(written), len(grown), cap(grown))
		}
		if again := Grow(grown, room); cap(again) != cap(grown) {
			t.Errorf("a buffer with enough room grew from %d to %d bytes", cap(grown), cap(again))
		}
	}
}
