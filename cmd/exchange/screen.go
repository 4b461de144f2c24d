package main

import (
	"bytes"
	"context"
	"io"
	"time"

	"exchange/internal/client/watch"
	"exchange/marketdata/depth"
	marketTape "exchange/marketdata/tape"
)

// Escapes of the terminal's other screen, on which a picture does not carry away what a person was
// reading, and of its cursor.
const (
	enterScreen = "\x1b[?1049h\x1b[?25l"
	leaveScreen = "\x1b[?25h\x1b[?1049l"
	clearScreen = "\x1b[2J"
)

// framesPerSecond of the ladder.
const framesPerSecond = 10

// screen draws one instrument's ladder, below other lines.
type screen struct {
	watch.Watcher // its lock guards the rest
	out           io.Writer
	ladder        marketTape.Ladder
	levels        int       // of each side, at most
	above         []painted // see top
}

func newScreen(out io.Writer, symbol string, levels int) *screen {
	return &screen{
		Watcher: watch.Watcher{Symbol: symbol, Books: depth.NewBuilder()},
		out:     out, ladder: marketTape.Ladder{Color: bool(colours(out))}, levels: levels,
	}
}

// draw shows the ladder on the terminal's other screen some times a second, if anything has
// changed, until the context ends.
func (w *screen) draw(ctx context.Context) {
	_, _ = io.WriteString(w.out, enterScreen)
	defer io.WriteString(w.out, leaveScreen)
	tick := time.NewTicker(time.Second / framesPerSecond)
	defer tick.Stop()
	columns, rows, shown, closed := 0, 0, uint64(0), false
	for first := true; ; first = false {
		c, r := terminalSize(w.out)
		w.Lock()
		resized := c != columns || r != rows
		columns, rows = c, r
		if resized || first || w.Number != shown || w.Closed != closed || w.above != nil {
			shown, closed = w.Number, w.Closed
			frame := w.frame(columns, rows)
			if resized {
				frame = append([]byte(clearScreen), frame...)
			}
			_, _ = w.out.Write(frame)
		}
		w.Unlock()
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// frame is the picture for a terminal of this size; it never scrolls. Under the lock.
func (w *screen) frame(columns, rows int) []byte {
	footer := "waiting for the feed; Ctrl-C ends"
	if w.Closed {
		footer = "waiting for the next day; Ctrl-C ends"
	} else if w.From != "" {
		footer = "feed from " + w.From + "; Ctrl-C ends"
	}
	frame := []byte(marketTape.Home)
	for _, line := range w.above[:min(len(w.above), max(rows-1, 0))] {
		text := cut(line.text, columns-1)
		if line.colour != nil {
			text = line.colour(text)
		}
		frame = append(frame, text+"\x1b[K\n"...)
		rows--
	}
	if book := w.Books.Book(w.Symbol); book != nil && rows > 1 {
		w.ladder.Width, w.ladder.Since = columns, w.Since
		w.ladder.Levels, w.ladder.Trades = ladderSize(rows-1, w.levels)
		picture := w.ladder.AppendFrame(nil, w.Number, book)
		lines := bytes.SplitAfter(picture, []byte{'\n'})
		frame = append(frame, bytes.Join(lines[:min(len(lines), rows-1)], nil)...)
	} else if rows > 1 {
		frame = append(frame, cut(w.Symbol+": no messages yet", columns-1)+"\x1b[K\n"...)
	}
	return append(append(frame, cut(footer, columns-1)...), marketTape.ClearBelow...)
}

// ladderSize shares so many rows between price levels, at most so many on each side, and trades.
// What is around them takes five.
func ladderSize(rows, most int) (levels, trades int) {
	free := rows - 5
	levels = max(min(most, free/3), 1)
	return levels, max(min(8, free-2*levels), 1)
}
