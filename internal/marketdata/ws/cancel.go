package ws

import (
	"cmp"
	"io"
	"iter"
	"slices"
	"sync/atomic"

	"exchange/book"
	"exchange/marketdata/itch"
)

// A Broken Trade message in the feed has only a match number. From that, a reader cannot know the
// size of a fill within an auction, or what the candle would be without the cancelled trade. So a
// trade is cancelled in two steps:
//
//  1. A Figures holds the replica's trades and candles, and sees the book's event. It computes the
//     result of the cancel, and adds it to the session's TradeCancels before the message is
//     published.
//  2. When a Market reads the message, it looks the result up and applies it in the same way.

// tradeCancel is the effect of one trade cancel on an instrument's trades and candles.
type tradeCancel struct {
	locate      uint16
	match, size uint64
	// trade is the published trade with its remaining size. That size is 0 unless the trade is an
	// auction that has other fills.
	trade Trade
	// minute is the trade's one-minute candle after the cancel.
	minute Candle
}

// TradeCancels holds the results of a feed session's trade cancels. The book limits the number of
// cancels, so the list is bounded. Any goroutine may use it.
type TradeCancels struct {
	list atomic.Pointer[[]tradeCancel]
	// showsMakers is the other fact about the session that the feed lacks. See Figures.ShowMakers.
	showsMakers atomic.Bool
}

func (c *TradeCancels) all() []tradeCancel {
	if c == nil || c.list.Load() == nil {
		return nil
	}
	return *c.list.Load()
}

func (c *TradeCancels) set(all []tradeCancel) { c.list.Store(&all) }

// Cancels returns the current session's TradeCancels. Later cancels of the session are added to the
// same value.
func (f *Figures) Cancels() *TradeCancels {
	if f.cancels == nil {
		f.cancels = new(TradeCancels)
	}
	return f.cancels
}

// Succeed makes f the successor of older, which must belong to the same feed session. f takes over
// older's TradeCancels value, and replaces its content with f's own cancels. So a Market that uses
// this TradeCancels sees the cancels of f from then on.
func (f *Figures) Succeed(older *Figures) {
	older.Cancels().set(f.cancels.all())
	older.cancels.showsMakers.Store(f.ShowsMakers())
	f.cancels = older.cancels
}

// ShowMakers gives the current session the event "listed", and the events of unseen.go. A session
// that began before book.SafeVersion lacks them, and a client that resumes must find the same
// sequence numbers again. So call it before the session's first message.
func (f *Figures) ShowMakers() { f.Cancels().showsMakers.Store(true) }

// ShowsMakers reports whether ShowMakers was called in the current session.
func (f *Figures) ShowsMakers() bool { return f.cancels != nil && f.cancels.showsMakers.Load() }

// LogTrades starts the log of trades that trade cancels need, for this session and all later
// sessions. Without the log, a cancel can correct the prices of a candle only from the instrument's
// last TradesKept trades.
func (f *Figures) LogTrades() {
	if f.log == nil {
		f.log = &tradeLog{writer: rowWriter{rows: make(rows, 0, 16*pieceTrades)}}
	}
}

// LogsTrades reports whether trades are logged, which is the case after LogTrades or ReadCancels.
func (f *Figures) LogsTrades() bool { return f.log != nil }

// cancel computes the result of a TradeCancelled event, applies it to the instrument's history, and
// adds it to the session's TradeCancels.
func (f *Figures) cancel(locate uint16, e *book.Event, info *itch.InstrumentInfo) {
	h := f.own(locate)
	log := cmp.Or(f.log, new(tradeLog))
	before := f.cancels.all()
	c := tradeCancel{locate: locate, match: e.Match, size: uint64(e.LastQty * info.Lot),
		trade: Trade{ID: e.Match, Price: uint32(e.LastPrice * info.Tick), Maker: 'B',
			Time: log.minuteOf(e.Match) * nanosPerSecond}}
	left := map[uint64]uint64{}
	for i := range before {
		if before[i].locate == locate {
			left[before[i].trade.ID] = before[i].trade.Size
		}
	}
	logged := log.trades(locate, e.Match, h.oldestInRing())
	h.computeCancel(&c, func(yield func(Trade) bool) {
		for t := range logged {
			if size, cancelled := left[t.ID]; cancelled {
				t.Size = size
			}
			if !yield(t) {
				return
			}
		}
		h.ringTrades(yield)
	})
	h.cancel(&c)
	f.Cancels().set(append(before, c))
}

// cancelOf returns the result of the trade cancel with the given match number. If Config.Cancels
// lacks that result, cancelOf computes it from the product's recent trades. That does not work for
// one fill of an auction, because the recent trades have only whole auctions.
func (m *Market) cancelOf(p *Product, match uint64) tradeCancel {
	all := m.cfg.Cancels.all()
	if i := slices.IndexFunc(all, func(c tradeCancel) bool { return c.match == match }); i >= 0 {
		return all[i]
	}
	c := tradeCancel{match: match, trade: Trade{ID: match, Maker: 'B'}}
	for t := range p.history.ringTrades {
		if t.ID == match {
			c.size = t.Size
			p.history.computeCancel(&c, p.history.ringTrades)
		}
	}
	return c
}

// computeCancel fills in c.trade and c.minute. It finds the cancelled trade among the given trades,
// which must come oldest first, and recomputes the candle of its minute. If the given trades do not
// cover that whole minute, it corrects only the candle's volume.
func (h *history) computeCancel(c *tradeCancel, trades iter.Seq[Trade]) {
	var minute Candle
	found := false
	for t := range trades {
		if t.minute() != minute.Start {
			if found {
				break
			}
			minute = Candle{Start: t.minute()}
		}
		if !found && t.ID >= c.match {
			// A fill of an auction is published as part of the auction's trade, whose id comes
			// after the match numbers of all its fills.
			if t.ID != c.match && !(t.Auction && t.Price == c.trade.Price) {
				break
			}
			t.Size -= min(c.size, t.Size)
			c.trade, found = t, true
		}
		minute.add(t.candle())
	}
	h.flushMinute()
	c.minute = Candle{Start: c.trade.minute()}
	if at, there := h.candles[0].find(c.minute.Start); there {
		c.minute = h.candles[0][at].without(c.size, minute)
	}
}

// without returns the candle after a trade of the given size is cancelled. The parameter remade is
// the same candle, recomputed from the trades that are still known. If the volume of remade shows
// that it includes all remaining trades, remade is the result. Otherwise the result is c with a
// smaller volume and the same prices.
func (c Candle) without(size uint64, remade Candle) Candle {
	c.Volume -= min(size, c.Volume)
	if remade.Start == c.Start && remade.Volume == c.Volume {
		return remade
	}
	return c
}

// cancel applies the result of a trade cancel to the current session's trades and candles.
func (h *history) cancel(c *tradeCancel) {
	if i := slices.IndexFunc(h.trades, func(t Trade) bool { return t.ID == c.trade.ID }); i >= 0 {
		h.trades[i].Size = c.trade.Size
	}
	h.flushMinute()
	h.totals.until = 0
	for i, seconds := range Granularities {
		s, start := &h.candles[i], c.minute.Start/seconds*seconds
		at, there := s.find(start)
		switch {
		case !there:
			continue
		case i == 0:
			(*s)[at] = c.minute
		default:
			(*s)[at] = (*s)[at].without(c.size, h.candles[0].sum(start, seconds))
		}
		if (*s)[at].Volume == 0 {
			*s = slices.Delete(*s, at, at+1)
		}
	}
}

// flushMinute moves the current minute's candle from h.open to h.candles before the minute has
// ended. Later trades of that minute are still merged into the same candle.
func (h *history) flushMinute() {
	h.closeMinute()
	h.open = Candle{}
}

func (s series) find(start int64) (at int, there bool) {
	return slices.BinarySearchFunc(s, start, func(c Candle, start int64) int { return cmp.Compare(c.Start, start) })
}

// sum merges the candles that begin in the range [start, start+seconds) into one candle.
func (s series) sum(start, seconds int64) Candle {
	sum := Candle{Start: start}
	for at, _ := s.find(start); at < len(s) && s[at].Start < start+seconds; at++ {
		sum.add(&s[at])
	}
	return sum
}

// WriteCancels writes the trade cancels and the trade log, which Figures.WriteTo leaves out. Call
// it only if LogsTrades is true. The log consists of pieces, each with consecutive trades of one
// minute. WriteCancels writes these lists of integer rows, each preceded by its length:
//
//  1. the cancels, with three rows for each cancel;
//  2. the pieces of the log, with the minute and the first trade id of each piece;
//  3. for each piece, a list of its trades.
func (f *Figures) WriteCancels(w io.Writer) error {
	var cancels, pieces rowWriter
	for _, c := range f.cancels.all() {
		cancels.add(row{int64(c.locate), int64(c.match), int64(c.size)})
		cancels.add(c.trade.row())
		cancels.add(c.minute.row())
	}
	for _, p := range f.log.pieces {
		pieces.add(row{p.minute, int64(p.first)})
	}
	b := pieces.rows.appendTo(cancels.rows.appendTo(nil))
	for i := range f.log.pieces {
		b = f.log.rowsOf(i).appendTo(b)
		if len(b) >= writeAtOnce {
			if _, err := w.Write(b); err != nil {
				return err
			}
			b = b[:0]
		}
	}
	_, err := w.Write(b)
	return err
}

// ReadCancels reads what WriteCancels wrote, and returns the remaining bytes of b.
func (f *Figures) ReadCancels(b []byte) (rest []byte, err error) {
	var lists [2][]row
	for i := range lists {
		var list rows
		if list, b, err = readRows(b); err != nil {
			return nil, err
		}
		if !list.each(func(r row) bool {
			lists[i] = append(lists[i], r)
			return true
		}) {
			return nil, errFiguresCut
		}
	}
	if len(lists[0])%3 != 0 || len(lists[1]) > logPieces {
		return nil, errFiguresCut
	}
	var all []tradeCancel
	for r := range slices.Chunk(lists[0], 3) {
		all = append(all, tradeCancel{uint16(r[0][0]), uint64(r[0][1]), uint64(r[0][2]), tradeOfRow(r[1]), candleOfRow(r[2])})
	}
	f.Cancels().set(all)
	f.log = new(tradeLog)
	for _, r := range lists[1] {
		p := logPiece{minute: r[0], first: uint64(r[1])}
		p.rows, b, err = readRows(b)
		if err != nil || !f.log.restore(p) {
			return nil, errFiguresCut
		}
	}
	return b, nil
}
