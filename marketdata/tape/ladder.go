package tape

import (
	"cmp"
	"fmt"
	"os"
	"strconv"

	"exchange/marketdata/depth"
)

// Ladder draws a book as a price ladder, one frame (screen of text) at a time. The asks are above
// the bids, with the best prices in the middle. The last trades follow below. A setting that is
// zero has its default value.
type Ladder struct {
	// Levels is the number of price levels shown on each side (default 10). Trades is the number of
	// lines for trades (default 8). A book remembers at most depth.TradesKept trades.
	Levels, Trades int
	// Width is the terminal's width in columns (default 80). Every line is truncated or padded to
	// this width, so that a new frame completely overwrites the previous one.
	Width int
	// Color turns on ANSI colors. See ColorWanted.
	Color bool
	// Since says when the count of the volume began, if that was after the start of the day. Set it
	// for a book from a snapshot, because a snapshot has no trades.
	Since string

	asks, bids []depth.Level
	line       []byte
	units      units
}

const (
	defaultLevels = 10
	defaultTrades = 8
	defaultWidth  = 80

	green, red, dim, plain = "\x1b[32m", "\x1b[31m", "\x1b[2m", "\x1b[0m"
)

// These ANSI escapes redraw a frame in place. Home moves the cursor to the top left corner, and is
// written before a frame. ClearBelow clears the screen below the cursor, and is written after it.
const (
	Home       = "\x1b[H"
	ClearBelow = "\x1b[J"
)

// ColorWanted reports whether a program should use color. That is the case if its output is a
// terminal, NO_COLOR is empty or unset, and TERM is not "dumb".
func ColorWanted(terminal bool) bool {
	return terminal && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
}

// AppendFrame appends one frame for the book b. number is the feed number of the last applied
// message. A frame always has 2*Levels + Trades + 5 lines, whatever the book holds.
func (l *Ladder) AppendFrame(dst []byte, number uint64, b *depth.Book) []byte {
	levels, trades := cmp.Or(max(l.Levels, 0), defaultLevels), cmp.Or(max(l.Trades, 0), defaultTrades)
	l.asks, l.bids = b.AppendAsks(l.asks[:0], levels), b.AppendBids(l.bids[:0], levels)
	l.units = units(b.Decimals)
	places := l.decimals(b, trades)

	l.header(number, b, places)
	dst = l.end(dst, "")
	l.columns("orders", "bid", "price", "ask", "orders")
	dst = l.end(dst, dim)
	for i := levels - 1; i >= 0; i-- {
		if i < len(l.asks) {
			a := &l.asks[i]
			l.columns("", "", l.units.price(a.Price, places), l.units.quantity(a.Shares), strconv.Itoa(a.Orders))
		}
		dst = l.end(dst, red)
	}
	l.spread(places)
	dst = l.end(dst, dim)
	for i := range levels {
		if i < len(l.bids) {
			d := &l.bids[i]
			l.columns(strconv.Itoa(d.Orders), l.units.quantity(d.Shares), l.units.price(d.Price, places), "", "")
		}
		dst = l.end(dst, green)
	}
	if _, inCall := b.Indication(); inCall {
		l.text(l.units.indication(b))
	}
	dst = l.end(dst, "")
	l.text("last trades")
	dst = l.end(dst, dim)
	for i := range trades {
		color := ""
		if t, ok := b.Trades.Last(i); ok {
			color = l.trade(&t, places)
		}
		dst = l.end(dst, color)
	}
	return dst
}

// decimals returns the most decimal places that any price level or trade in the frame needs. All
// prices are shown with that many places, so that they line up.
func (l *Ladder) decimals(b *depth.Book, trades int) int {
	places := l.units.places(0)
	for _, side := range [][]depth.Level{l.asks, l.bids} {
		for i := range side {
			places = max(places, l.units.places(side[i].Price))
		}
	}
	for i := range trades {
		if t, ok := b.Trades.Last(i); ok {
			places = max(places, l.units.places(t.Price))
		}
	}
	return places
}

// header writes the frame's first line: the symbol, the phase, the last price, the volume and the
// feed number.
func (l *Ladder) header(number uint64, b *depth.Book, places int) {
	l.text(b.Symbol)
	l.text("  " + phaseName(b))
	if price, ok := b.Trades.LastPrice(); ok {
		l.text("  last " + l.units.price(price, places))
	}
	if b.Trades.Count > 0 {
		l.text(fmt.Sprintf("  volume %s in %d trades", l.units.quantity(b.Trades.Volume), b.Trades.Count))
		if l.Since != "" {
			l.text(" since " + l.Since)
		}
	}
	l.text("  #" + strconv.FormatUint(number, 10))
}

// spread writes the line between the asks and the bids. It shows the spread, or why there is none.
func (l *Ladder) spread(places int) {
	switch {
	case len(l.asks) == 0 && len(l.bids) == 0:
		l.columns("", "", "no orders", "", "")
	case len(l.asks) == 0 || len(l.bids) == 0:
		l.columns("", "", "---", "", "")
	case l.asks[0].Price <= l.bids[0].Price:
		l.columns("", "", "crossed", "", "")
	default:
		l.columns("", "", "("+l.units.price(l.asks[0].Price-l.bids[0].Price, places)+")", "", "")
	}
}

// trade writes the line for a trade: its time, price, quantity and the taker's side. It returns the
// line's color.
func (l *Ladder) trade(t *depth.Trade, places int) (color string) {
	l.line = AppendTime(append(l.line, "  "...), t.Timestamp, 6)
	l.right(l.units.price(t.Price, places), 14)
	l.right(l.units.quantity(t.Shares), 12)
	switch t.Taker {
	case 'B':
		l.text("  buy")
		color = green
	case 'S':
		l.text("  sell")
		color = red
	}
	if t.Auction {
		l.text("  auction")
	}
	if t.Broken {
		l.text("  broken")
	}
	return color
}

// columns writes one row of the price ladder. Its five columns are 60 characters wide in total,
// unless a value is too long for its column.
func (l *Ladder) columns(bidOrders, bid, price, ask, askOrders string) {
	l.right(bidOrders, 8)
	l.right(bid, 14)
	l.right(price, 14)
	l.right(ask, 14)
	l.right(askOrders, 10)
}

func (l *Ladder) text(s string) { l.line = append(l.line, s...) }

// right writes s right-aligned in a column of the given width. It always writes at least one space
// before s, so that long values do not run together.
func (l *Ladder) right(s string, width int) { l.line = fmt.Appendf(l.line, " %*s", width-1, s) }

// end finishes the current line. It truncates or pads the line to Width, colors it, and appends it
// to dst.
func (l *Ladder) end(dst []byte, color string) []byte {
	width := cmp.Or(max(l.Width, 0), defaultWidth)
	line := l.line[:min(len(l.line), width)]
	l.line = l.line[:0]
	reset := plain
	if !l.Color || color == "" || len(line) == 0 {
		color, reset = "", ""
	}
	return fmt.Appendf(dst, "%s%s%*s%s\n", color, line, width-len(line), "", reset)
}
