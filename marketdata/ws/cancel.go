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

// The feed's Broken Trade has only a match number. It does not tell the size of a fill within an
// auction, nor what the trade's candle is without it. So a trade is cancelled in two steps:
//
//  1. Figures, which sees the event and logs all trades, works out the result and adds it to the
//     session's TradeCancels. That happens before the message is published.
//  2. A Market that reads the message finds the result there, and applies it as Figures did.

// tradeCancel is the result of a trade cancel.
type tradeCancel struct {
	locate      uint16
	match, size uint64
	// trade is the published trade with the size that is left of it: 0, unless it is an auction.
	trade Trade
	// minute is the trade's candle afterwards.
	minute Candle
}

// TradeCancels are the results of a session's trade cancels, whose number the book bounds. Any
// goroutine may use them.
type TradeCancels struct{ list atomic.Pointer[[]tradeCancel] }

func (c *TradeCancels) all() []tradeCancel {
	if c == nil || c.list.Load() == nil {
		return nil
	}
	return *c.list.Load()
}

func (c *TradeCancels) set(all []tradeCancel) { c.list.Store(&all) }

// Cancels gives those of the present session, also the ones that are yet to come.
func (f *Figures) Cancels() *TradeCancels {
	if f.cancels == nil {
		f.cancels = new(TradeCancels)
	}
	return f.cancels
}

// Succeed lets the figures take the place of older ones of the same session. Whoever has the
// Cancels of those gets the new ones.
func (f *Figures) Succeed(older *Figures) {
	older.Cancels().set(f.cancels.all())
	f.cancels = older.cancels
}

// LogTrades begins to keep what trade cancels need, in this session and all that follow. Without
// it a cancel corrects prices only as far as an instrument's last TradesKept trades reach.
func (f *Figures) LogTrades() {
	if f.log == nil {
		f.log = &tradeLog{writer: rowWriter{rows: make(rows, 0, 16*pieceTrades)}}
	}
}

// LogsTrades tells whether LogTrades was called, or ReadCancels.
func (f *Figures) LogsTrades() bool { return f.log != nil }

// cancel takes a TradeCancelled.
func (f *Figures) cancel(locate uint16, e *book.Event, info *itch.InstrumentInfo) {
	h, log, before := f.own(locate), cmp.Or(f.log, new(tradeLog)), f.cancels.all()
	c := tradeCancel{locate: locate, match: e.Match, size: uint64(e.LastQty * info.Lot),
		trade: Trade{ID: e.Match, Price: uint32(e.LastPrice * info.Tick), Maker: 'B', Time: log.minuteOf(e.Match) * nanosPerSecond}}
	left := map[uint64]uint64{}
	for i := range before {
		if before[i].locate == locate {
			left[before[i].trade.ID] = before[i].trade.Size
		}
	}
	logged := log.trades(locate, e.Match, h.oldestInRing())
	h.workOut(&c, func(yield func(Trade) bool) {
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

// cancelOf gives the result of a Broken Trade. A market without Config.Cancels knows only the
// trades in the ring, and no fill of an auction.
func (m *Market) cancelOf(p *Product, match uint64) tradeCancel {
	all := m.cfg.Cancels.all()
	if i := slices.IndexFunc(all, func(c tradeCancel) bool { return c.match == match }); i >= 0 {
		return all[i]
	}
	c := tradeCancel{match: match, trade: Trade{ID: match, Maker: 'B'}}
	for t := range p.history.ringTrades {
		if t.ID == match {
			c.size = t.Size
			p.history.workOut(&c, p.history.ringTrades)
		}
	}
	return c
}

// workOut finds the published trade of a cancel among trades, which come oldest first, and makes
// its candle again. If trades lacks a part of that minute, only the candle's volume is corrected.
func (h *history) workOut(c *tradeCancel, trades iter.Seq[Trade]) {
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
			// An auction's id follows the match numbers of its fills.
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

// without gives the candle less a size. That is remade, if remade has all the other trades.
func (c Candle) without(size uint64, remade Candle) Candle {
	c.Volume -= min(size, c.Volume)
	if remade.Start == c.Start && remade.Volume == c.Volume {
		return remade
	}
	return c
}

// cancel applies the result of a trade cancel to the present session's trades and candles.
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

// flushMinute moves the open minute into the series before its end. Later trades of it are joined
// with it there.
func (h *history) flushMinute() {
	h.closeMinute()
	h.open = Candle{}
}

func (s series) find(start int64) (at int, there bool) {
	return slices.BinarySearchFunc(s, start, func(c Candle, start int64) int { return cmp.Compare(c.Start, start) })
}

// sum puts the candles of so many seconds together.
func (s series) sum(start, seconds int64) Candle {
	sum := Candle{Start: start}
	for at, _ := s.find(start); at < len(s) && s[at].Start < start+seconds; at++ {
		sum.add(&s[at])
	}
	return sum
}

// WriteCancels writes what Figures.WriteTo leaves out, if LogsTrades. Each of these is rows behind
// their length: three rows for each cancel; the minute and the first id of each piece of the log;
// and then the trades of each piece.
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

// ReadCancels reads what WriteCancels wrote, and gives what follows it in b.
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
