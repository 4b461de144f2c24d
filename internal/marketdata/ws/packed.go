package ws

import (
	"encoding/binary"
	"errors"
	"iter"
	"slices"
)

// packedHistory is the compact, immutable form of the type history: an instrument's recent trades
// and its candles. It has one list of candles for each granularity, and then the list of trades.
// Each list is ordered newest first. A nil packedHistory has no trades.
type packedHistory [granularities + 1]rows

const packedTrades = granularities

// rows is an encoded list of candles or trades. Each field is stored as a varint of its difference
// from the same field in the previous row. That takes about a third of the memory of the structs.
type rows []byte

type row [6]int64

func (c *Candle) row() row {
	return row{c.Start, int64(c.Low), int64(c.High), int64(c.Open), int64(c.Close), int64(c.Volume)}
}

func candleOfRow(r row) Candle {
	return Candle{Start: r[0], Low: uint32(r[1]), High: uint32(r[2]), Open: uint32(r[3]), Close: uint32(r[4]),
		Volume: uint64(r[5])}
}

func (t *Trade) row() row {
	return row{int64(t.ID), t.Time, int64(t.Price), int64(t.Size), t.makerWord(), flag(t.Auction)}
}

func tradeOfRow(r row) Trade {
	return Trade{ID: uint64(r[0]), Time: r[1], Price: uint32(r[2]), Size: uint64(r[3]), Maker: byte(r[4]),
		Auction: r[5] != 0, first: uint64(r[4]) >> 8}
}

func flag(on bool) int64 {
	if on {
		return 1
	}
	return 0
}

// rowWriter encodes rows. It remembers the previous row, to compute the differences.
type rowWriter struct {
	rows   rows
	before row
}

func (w *rowWriter) add(r row) {
	for i := range r {
		w.rows = binary.AppendVarint(w.rows, r[i]-w.before[i])
	}
	w.before = r
}

// each decodes the rows and passes them to yield, until yield returns false. It returns false if it
// meets a truncated or damaged row.
func (b rows) each(yield func(row) bool) (whole bool) {
	for r := (row{}); len(b) > 0; {
		for i := range r {
			difference, n := binary.Varint(b)
			if n <= 0 {
				return false
			}
			r[i], b = r[i]+difference, b[n:]
		}
		if !yield(r) {
			break
		}
	}
	return true
}

// pack encodes all trades and candles that h still has, from the current feed session and from
// earlier ones.
func (h *history) pack() *packedHistory {
	p := new(packedHistory)
	for i := range granularities {
		var w rowWriter
		for c := range h.newestCandles(i, h.open) {
			w.add(c.row())
		}
		p[i] = slices.Clone(w.rows)
	}
	var w rowWriter
	for t := range h.newestTrades {
		w.add(t.row())
	}
	p[packedTrades] = slices.Clone(w.rows)
	return p
}

// unpack decodes p. The result treats all trades and candles as if they were from the current feed
// session.
func (p *packedHistory) unpack() *history {
	h := new(history)
	for i := range h.candles {
		h.candles[i] = slices.Collect(p.newestCandles(i))
		slices.Reverse(h.candles[i])
	}
	for _, t := range slices.Backward(slices.Collect(p.newestTrades)) {
		h.addToRing(t)
	}
	return h
}

func (p *packedHistory) newestCandles(i int) iter.Seq[Candle] {
	return func(yield func(Candle) bool) {
		if p == nil {
			return
		}
		p[i].each(func(r row) bool { return yield(candleOfRow(r)) })
	}
}

func (p *packedHistory) newestTrades(yield func(Trade) bool) {
	if p == nil {
		return
	}
	p[packedTrades].each(func(r row) bool { return yield(tradeOfRow(r)) })
}

// appendTo appends the length of the rows in bytes, as a little-endian u32, and then the rows.
func (b rows) appendTo(dst []byte) []byte {
	return append(binary.LittleEndian.AppendUint32(dst, uint32(len(b))), b...)
}

// readRows returns a copy of the rows that rows.appendTo wrote, and the remaining bytes of b.
func readRows(b []byte) (r rows, rest []byte, err error) {
	if len(b) < 4 || uint64(len(b)-4) < uint64(binary.LittleEndian.Uint32(b)) {
		return nil, nil, errFiguresCut
	}
	end := 4 + int(binary.LittleEndian.Uint32(b))
	return slices.Clone(b[4:end]), b[end:], nil
}

// appendTo appends each list of the history. A nil history is written as empty lists.
func (p *packedHistory) appendTo(dst []byte) []byte {
	if p == nil {
		p = new(packedHistory)
	}
	for _, r := range p {
		dst = r.appendTo(dst)
	}
	return dst
}

var errFiguresCut = errors.New("the trades and candles are cut short or damaged")

// readPacked reads what packedHistory.appendTo wrote, and returns the remaining bytes of b. The
// history is nil if it has no trades.
func readPacked(b []byte) (p *packedHistory, rest []byte, err error) {
	p = new(packedHistory)
	for i := range p {
		p[i], b, err = readRows(b)
		if err != nil || !p[i].each(func(row) bool { return true }) {
			return nil, nil, errFiguresCut
		}
	}
	if len(p[packedTrades]) == 0 {
		p = nil
	}
	return p, b, nil
}
