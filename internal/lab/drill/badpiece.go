package drill

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"exchange/book"
	"exchange/internal/wait"
)

const (
	// piecesTimed is how often the drill times the longest piece. It takes the median.
	piecesTimed = 3
	// piecePause lets the firm earn its share of the time again, so that its next order does not
	// wait.
	piecePause = time.Second
	// pieceIcebergs is how many icebergs supply the fills of the piece.
	pieceIcebergs = 8
)

// timeLongestPiece returns how long the longest piece of matching takes that the exchange cannot
// divide, in ns. That is the time from a fill-or-kill order with the most fills to its first fill,
// which is sent when the whole order has traded.
func (s *badScene) timeLongestPiece(ctx context.Context) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Patience+piecesTimed*piecePause)
	defer cancel()
	conn, firm, err := s.connectFirm(ctx, timingSession)
	if err != nil {
		return 0, err
	}
	reports := bufio.NewReader(conn)
	var times []int64
	for range piecesTimed {
		for range pieceIcebergs {
			s.request(firm, "D", fmt.Sprintf("54=2|38=%d|111=1|40=2|44=0.01", book.MaxFillsAtOnce/pieceIcebergs))
		}
		if err := flush(conn, firm); err != nil {
			return 0, err
		}
		wait.Sleep(ctx, piecePause)
		s.request(firm, "D", fmt.Sprintf("54=1|38=%d|40=2|44=0.01|59=4", book.MaxFillsAtOnce))
		sent := time.Now()
		if err := flush(conn, firm); err != nil {
			return 0, err
		}
		if err := readFills(reports, 1); err != nil {
			return 0, err
		}
		times = append(times, int64(time.Since(sent)))
		if err := readFills(reports, 2*book.MaxFillsAtOnce-1); err != nil {
			return 0, err
		}
	}
	slices.Sort(times)
	return times[len(times)/2], nil
}

// readFills reads FIX messages up to the ExecType of the given number of fills.
func readFills(reports *bufio.Reader, fills int) error {
	for fills > 0 {
		field, err := reports.ReadSlice('\x01')
		if err != nil {
			return err
		}
		switch string(field) {
		case "150=F\x01":
			fills--
		case "150=4\x01", "150=8\x01":
			return errors.New("an order was cancelled or rejected")
		}
	}
	return nil
}
