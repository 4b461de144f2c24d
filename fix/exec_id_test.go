package fix

import (
	"strings"
	"testing"

	"exchange/book"
)

// suffixFrom is a Directory that gives ExecIDs a suffix from this log index on, as after the
// restore of a backup.
type suffixFrom struct {
	Directory
	index uint64
}

func (s suffixFrom) ExecIDSuffix(index uint64) string {
	if index < s.index {
		return ""
	}
	return "-dnw9eyqjcp1d"
}

func TestExecIDsNameTheirHistory(t *testing.T) {
	ctx := sampleContext()
	ctx.Directory = suffixFrom{ctx.Directory, 100}
	for index, want := range map[uint64]string{99: "99-3-7", 100: "100-3-7-dnw9eyqjcp1d"} {
		report := book.Event{Kind: book.Accepted, Type: book.Limit, Instrument: 1, OrderID: 1, Price: 1, Qty: 1,
			Index: index, Session: 3, OutSeq: 7}
		dropCopy := report
		dropCopy.Flags, dropCopy.Session, dropCopy.OutSeq, dropCopy.Seconds, dropCopy.InSeq = book.DropCopy, 4, 1, 3, 7
		for _, e := range []*book.Event{&report, &dropCopy} {
			for _, ctx.PossDup = range []bool{false, true} {
				if got := EncodeEvent(nil, e, ctx); !strings.Contains(string(got), "\x0117="+want+"\x01") {
					t.Errorf("ExecID %s is missing in %s", want, Readable(got))
				}
			}
		}
	}
}
