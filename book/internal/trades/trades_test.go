package trades

import (
	"testing"

	"exchange/book/internal/state"
)

func TestPackedTradesAreSmallAndReadBack(t *testing.T) {
	const count = 3000
	written := &Store{Older: make([]Prices, 9)}
	for n := range uint64(count) {
		*written.Next() = Trade{Match: n + 1, Time: int64(1e18 + 7e4*n), Price: int64(1000 + n%7), Qty: 100,
			Instrument: uint16(1 + n%8), Orders: [2]uint64{3 * n, 3*n + 1}, Sessions: [2]uint16{1, 2}, Index: 4 * n}
	}
	code := func(s *Store, c *state.Codec, packed bool) *state.Codec {
		s.CodeHead(c)
		c.Sections(s.Section(2, false, !packed), s.Section(2, true, packed))
		return c
	}
	plain, packed := code(written, new(state.Codec), false).Bytes, code(written, new(state.Codec), true).Bytes
	if len(packed) > len(plain)/5 {
		t.Errorf("%d bytes were packed into %d", len(plain), len(packed))
	}
	for _, b := range [][]byte{plain, packed} {
		read := &Store{Older: make([]Prices, 9)}
		if err := code(read, &state.Codec{Reading: true, Bytes: b}, true).Err; err != nil || read.Len() != count {
			t.Fatalf("%d trades were read: %v", read.Len(), err)
		}
		for i := range count {
			if *read.At(i) != *written.At(i) {
				t.Fatalf("trade %d is %+v, want %+v", i, read.At(i), written.At(i))
			}
		}
	}
}
