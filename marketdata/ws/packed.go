package ws

import (
	"encoding/binary"
	"errors"
	"iter"
	"slices"
)

// packedHistory is an instrument's candles of each granularity, and then its trades, each newest
// first. It never changes. Nil is a history without trades.
type packedHistory [granularities + 1]rows

const packedTrades = granularities

// rows are candles or trades as bytes: each field is a varint of its difference from the same field
// of the row before. That takes about a third of the memory of the structs.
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

// rowWriter makes rows.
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

// each yields the rows, and tells whether the bytes were whole rows as far as it read them.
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

// pack gives what is kept of all layers of the history.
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

// unpack gives a history of the present session with the same trades and candles.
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

// appendTo appends the rows behind their length in bytes, a little-endian u32.
func (b rows) appendTo(dst []byte) []byte {
	return append(binary.LittleEndian.AppendUint32(dst, uint32(len(b))), b...)
}

// readRows copies what rows.appendTo wrote, and gives what follows it.
func readRows(b []byte) (r rows, rest []byte, err error) {
	if len(b) < 4 || uint64(len(b)-4) < uint64(binary.LittleEndian.Uint32(b)) {
		return nil, nil, errFiguresCut
	}
	end := 4 + int(binary.LittleEndian.Uint32(b))
	return slices.Clone(b[4:end]), b[end:], nil
}

// appendTo appends each of the history's rows.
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

// readPacked reads what appendTo wrote, and gives what follows it.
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
