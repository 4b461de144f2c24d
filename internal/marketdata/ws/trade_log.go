package ws

import (
	"iter"
	"slices"
	"sort"
)

const (
	// TradesLogged is roughly how many of a feed session's newest trades are remembered for
	// recomputing candles, for all instruments together. If an older trade is cancelled, its price
	// may remain in its candles. Each remembered trade takes about 8 bytes.
	TradesLogged = 1 << 21
	// A tradeLog stores its trades in batches of the type logPiece. pieceTrades is the maximum
	// number of trades in one batch, and logPieces is the maximum number of batches.
	pieceTrades = 1 << 12
	logPieces   = 1 << 14
)

// tradeLog holds the feed session's newest trades in the order of their ids, in batches. When a
// trade is cancelled, its candle is recomputed from the other trades of that minute.
type tradeLog struct {
	// pieces has the batches of trades, oldest first. The encoded trades (rows) of a finished batch
	// never change, but the oldest batches drop their rows when the log is full. The rows of the
	// last batch are in the field writer.
	pieces []logPiece
	writer rowWriter
	logged int // the number of trades that the log still has
	oldest int // the index of the first element of pieces that still has its trades
}

// logPiece holds consecutive trades of the same minute.
type logPiece struct {
	minute int64  // start of the minute, in seconds since the Unix epoch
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
		l.logged -= p.trades
		l.oldest++
		p.trades, p.rows = 0, nil
	}
	if len(l.pieces) == logPieces {
		l.pieces, l.oldest = l.pieces[1:], l.oldest-1
	}
	l.pieces = append(l.pieces, logPiece{minute: t.minute(), first: t.ID})
}

// minuteOf returns the minute of the last trade whose id is at most the given id, or 0 if it is
// unknown.
func (l *tradeLog) minuteOf(id uint64) int64 {
	i := l.pieceOf(id)
	if i < 0 {
		return 0
	}
	return l.pieces[i].minute
}

// pieceOf returns the index in l.pieces of the batch with the last trade whose id is at most the
// given id, or -1 if there is none. It searches by id, because the minutes are not sorted if the
// market's time was set back.
func (l *tradeLog) pieceOf(id uint64) int {
	return sort.Search(len(l.pieces), func(i int) bool { return l.pieces[i].first > id }) - 1
}

func (l *tradeLog) rowsOf(piece int) rows {
	if piece == len(l.pieces)-1 {
		return l.writer.rows
	}
	return l.pieces[piece].rows
}

// trades yields an instrument's logged trades, oldest first. It starts at the beginning of the
// minute in which the trade with the given id took place. It yields only trades whose ids are less
// than the parameter below. Each trade's Time is the start of its minute.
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

// clone returns a copy that shares no mutable data with l. It returns nil if l is nil.
func (l *tradeLog) clone() *tradeLog {
	if l == nil {
		return nil
	}
	c := *l
	c.pieces, c.writer.rows = slices.Clone(l.pieces), slices.Clone(l.writer.rows)
	return &c
}

// restore appends a batch of trades that was read from a snapshot. It returns false if the encoded
// trades are damaged.
func (l *tradeLog) restore(p logPiece) (whole bool) {
	var last row
	whole = p.rows.each(func(r row) bool {
		last = r
		p.trades++
		return true
	})
	l.logged += p.trades
	if l.logged == 0 {
		l.oldest++
	}
	l.pieces = append(l.pieces, p)
	l.writer = rowWriter{slices.Clone(p.rows), last}
	return whole
}
