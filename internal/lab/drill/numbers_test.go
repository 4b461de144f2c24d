package drill

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"exchange/fix"
)

func TestSeries(t *testing.T) {
	var s series[int]
	var want []int
	for i := range 2*pieceLen + 1 {
		s.add(i)
		want = append(want, i)
	}
	*s.at(4 * pieceLen) = 7
	want = append(append(want, make([]int, 2*pieceLen-1)...), 7)
	if !slices.Equal(s.all(), want) {
		t.Errorf("%d values, want %d, or others", s.len, len(want))
	}
}

// A number may come again with another time and as a possible duplicate, and with nothing else.
func TestNumbers(t *testing.T) {
	report := func(seq uint64, again bool, fields string) *fix.Received {
		raw := fmt.Sprintf("8=FIX.4.4|9=%d|35=8|34=%d|%s10=%03d|", len(fields), seq, fields, len(fields))
		r := &fix.Received{Seq: seq, Duplicate: again, Raw: []byte(strings.ReplaceAll(raw, "|", "\x01"))}
		copy(r.MsgType[:], "8")
		return r
	}
	for _, c := range []struct {
		name          string
		next          *fix.Received
		faults, holes int
	}{
		{"the next", report(2, false, "52=2|11=b|"), 0, 0},
		{"sent again", report(1, true, "43=Y|52=2|122=1|11=a|"), 0, 0},
		{"sent again with another id", report(1, true, "43=Y|52=2|122=1|11=b|"), 1, 0},
		{"used again", report(1, true, "52=1|11=a|"), 1, 0},
		{"behind a hole", report(3000, false, "52=2|11=b|"), 0, 2998},
		{"beyond all bounds", report(1<<60, false, "52=2|11=b|"), 1, 0},
	} {
		var n numbers
		n.take(report(1, false, "52=1|11=a|"))
		n.take(c.next)
		if n.count != c.faults || n.holes() != c.holes {
			t.Errorf("%s: %d holes, faults %q", c.name, n.holes(), n.faults)
		}
	}
}
