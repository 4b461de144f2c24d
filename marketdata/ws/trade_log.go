package ws

import (
	"iter"
	"slices"
	"sort"
)

const (
	// TradesLogged is how many of a session's newest trades, of all instruments together, can be
	// taken out of the prices of their candles. Each takes about 8 bytes.
	TradesLogged = 1 << 21
	// pieceTrades bounds a piece of the log, and logPieces their number.
	pieceTrades = 1 << 12
	logPieces   = 1 << 14
)

// tradeLog has the session's trades in the order of their ids. When a trade is cancelled, its
// candle is made again from the other trades of that minute.
type tradeLog struct {
	// pieces never change, but the oldest lose their rows. The rows of the last one are in writer.
	pieces []logPiece
	writer rowWriter
	logged int // trades in rows
	oldest int // the first piece that has rows
}

// logPiece has trades of one minute.
type logPiece struct {
	minute int64  // its start, seconds since the Unix epoch
	first  uint64 // the id of the first trade
	trades int
	rows   rows
}

func (l *tradeLog) add(locate uint16, t *Trade) {
	n := len(l.pieces)
	if n == 0 || l.pieces[n-1].trades == pieceTrades || l.pieces[n-1].minute != t.minute() {
		l.beginPiece(t)
	}
	l.pieces[len(l.pieces)-1].trades++
	l.logged++
	l.writer.add(row{int64(t.ID), int64(locate), int64(t.Price), int64(t.Size), int64(t.Maker), flag(t.Auction)})
}

func (l *tradeLog) beginPiece(t *Trade) {
	if n := len(l.pieces); n > 0 {
		l.pieces[n-1].rows = slices.Clone(l.writer.rows)
	}
	l.writer = rowWriter{rows: l.writer.rows[:0]}
	for l.logged > TradesLogged || len(l.pieces) == logPieces && l.oldest == 0 {
		p := &l.pieces[l.oldest]
		l.logged, l.oldest, p.trades, p.rows = l.logged-p.trades, l.oldest+1, 0, nil
	}
	if len(l.pieces) == logPieces {
		l.pieces, l.oldest = l.pieces[1:], l.oldest-1
	}
	l.pieces = append(l.pieces, logPiece{minute: t.minute(), first: t.ID})
}

// minuteOf gives the minute of the last trade whose id is at most id; 0: it is not known.
func (l *tradeLog) minuteOf(id uint64) int64 {
	i := l.pieceOf(id)
	if i < 0 {
		return 0
	}
	return l.pieces[i].minute
}

// pieceOf gives the piece of the last trade whose id is at most id; -1: there is none. It goes by
// ids, because the minutes fall where the market's time was set back.
func (l *tradeLog) pieceOf(id uint64) int {
	return sort.Search(len(l.pieces), func(i int) bool { return l.pieces[i].first > id }) - 1
}

func (l *tradeLog) rowsOf(piece int) rows {
	if piece == len(l.pieces)-1 {
		return l.writer.rows
	}
	return l.pieces[piece].rows
}

// trades yields an instrument's trades from the minute of an id on, with ids below a bound, oldest
// first. Each has the start of its minute as its time.
func (l *tradeLog) trades(locate uint16, id, below uint64) iter.Seq[Trade] {
	return func(yield func(Trade) bool) {
		more := true
		i := max(l.pieceOf(id), 0)
		for i > 0 && l.pieces[i-1].minute == l.pieces[i].minute {
			i--
		}
		for ; more && i < len(l.pieces); i++ {
			l.rowsOf(i).each(func(r row) bool {
				more = uint64(r[0]) < below
				if more && r[1] == int64(locate) {
					more = yield(tradeOfRow(row{r[0], l.pieces[i].minute * nanosPerSecond, r[2], r[3], r[4], r[5]}))
				}
				return more
			})
		}
	}
}

// clone gives a log that shares nothing that changes.
func (l *tradeLog) clone() *tradeLog {
	if l == nil {
		return nil
	}
	c := *l
	c.pieces, c.writer.rows = slices.Clone(l.pieces), slices.Clone(l.writer.rows)
	return &c
}

// restore adds a piece that was stored, and tells whether its rows are whole.
func (l *tradeLog) restore(p logPiece) (whole bool) {
	var last row
	whole = p.rows.each(func(r row) bool {
		last, p.trades = r, p.trades+1
		return true
	})
	l.logged += p.trades
	if l.logged == 0 {
		l.oldest++
	}
	l.pieces, l.writer = append(l.pieces, p), rowWriter{slices.Clone(p.rows), last}
	return whole
}
