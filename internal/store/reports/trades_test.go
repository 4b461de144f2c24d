package reports

import (
	"bytes"
	"testing"

	"exchange/book"
)

func logTrades(s *Store, day, count uint64) {
	for n := uint64(1); n <= count; n++ {
		s.Append(&book.Event{Kind: book.TradeLogged, Session: book.TradeLog, OutSeq: n, NextIn: day, Index: day + n})
	}
}

func TestTheLogOfTradesIsReadByDay(t *testing.T) {
	s := New(4 * chunkLen)
	expect := func(day, from, wantDay, wantFirst uint64, wantKept bool) {
		t.Helper()
		var got [8]book.Event
		n, kept, _ := s.ReadTrades(day, from, got[:], func() bool { return true })
		if n == 0 || !kept {
			got[0] = book.Event{}
		}
		if kept != wantKept || got[0].TradeDay() != wantDay || got[0].OutSeq != wantFirst {
			t.Errorf("day %d from %d gives %d of day %d, kept: %t", day, from, got[0].OutSeq, got[0].TradeDay(), kept)
		}
	}
	expect(10, 1, 0, 0, true)
	logTrades(s, 10, 20)
	expect(10, 7, 10, 7, true)
	expect(10, 21, 0, 0, true)
	expect(30, 1, 0, 0, true) // that day has no trade yet
	logTrades(s, 30, 5)
	expect(10, 20, 10, 20, true)
	expect(10, 21, 30, 1, true)
	logTrades(s, 35, 6*chunkLen) // more than memory keeps, and there is no archive
	expect(10, 21, 0, 0, false)
	expect(30, 6, 0, 0, false)
	expect(35, 1, 0, 0, false)
	expect(35, 6*chunkLen, 35, 6*chunkLen, true)
}

// An older program reads the reports as long as there is no log of trades.
func TestTheLogOfTradesFollowsTheSessionsInATransfer(t *testing.T) {
	from, to := New(4*chunkLen), New(4*chunkLen)
	transfer := func() []byte {
		var b bytes.Buffer
		if err := from.Export(to.Has()).Encode(&b); err != nil {
			t.Fatal(err)
		}
		if err := to.Load(b.Bytes()); err != nil {
			t.Fatal(err)
		}
		return b.Bytes()
	}
	from.Append(numbered(1))
	if b := transfer(); b[0] != 2 || len(b) != 4+2*16+len(numbered(1).AppendTo(nil)) {
		t.Errorf("the sessions 0 and 1 take %d bytes, and count as %d", len(b), b[0])
	}
	logTrades(from, 10, 300)
	transfer()
	if last, _ := to.Last(book.TradeLog); last != 300 || len(transfer()) != 4+3*16 {
		t.Errorf("the log has %d trades, or they are sent again", last)
	}
}
