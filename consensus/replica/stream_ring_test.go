package replica

import (
	"bytes"
	"encoding/hex"
	"os"
	"strings"
	"testing"
)

// ringWithRecord returns a ring buffer with one forwarded request and its checksum. The request
// wraps around the ring's end.
func ringWithRecord() (r ring, number, offset uint64, data []byte) {
	r, number, offset, data = make(ring, 64), 3<<incarnationShift, 5*64+48, []byte("buy 100 at 1001, then")
	r.put(offset, data)
	r.seal(number, offset, make([]byte, 100))
	return r, number, offset, data
}

// The ring's format must not change, because replicas of different builds read each other's rings.
func TestRingFormatStays(t *testing.T) {
	text, err := os.ReadFile("testdata/stream-1.hex")
	if err != nil {
		t.Fatal(err)
	}
	stored, err := hex.DecodeString(strings.Join(strings.Fields(string(text)), ""))
	r, number, offset, data := ringWithRecord()
	if err != nil || !bytes.Equal(r, stored) {
		t.Fatalf("the ring is %x, want %x (%v)", []byte(r), stored, err)
	}
	if got, ok := ring(stored).get(number, offset, make([]byte, 100)); !ok || !bytes.Equal(got, data) {
		t.Errorf("read %q, %v", got, ok)
	}
}

func TestOnlyTheWholeNextRecordIsTaken(t *testing.T) {
	r, number, offset, _ := ringWithRecord()
	scratch := make([]byte, 100)
	if _, ok := r.get(number, offset+64, scratch); ok {
		t.Error("a record of an earlier lap is taken")
	}
	if _, ok := r.get(number+1, offset, scratch); ok {
		t.Error("a record of an earlier stream is taken")
	}
	for _, word := range []int{48, 56, 0, 8} {
		for _, old := range []byte{0, 1, 0xff} {
			torn := ring(bytes.Clone(r))
			copy(torn[word:], bytes.Repeat([]byte{old}, 8))
			if _, ok := torn.get(number, offset, scratch); ok {
				t.Errorf("a torn record is taken: the word at %d is still %#x", word, old)
			}
		}
	}
}
