package play

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"strconv"
	"strings"
	"time"

	"exchange/book"
)

// Tardis has a day's price levels in one file, and its trades in another. The reader merges the two
// by time. The file of levels decides what the book is. A trade lowers its level at once, because
// the line that says the same usually follows. If none follows within tardisSkew, that line came
// before the trade, and the level gets its stated amount back.

// tardisSkew bounds how much later than the other one of the two files reports the same event.
const tardisSkew = time.Second

type levelKey struct {
	instrument int
	side       book.Side
	price      int64
	// unfit is the price as written, if the instrument's decimals cannot express it.
	unfit string
}

// tardisLine is a level's new amount, or a trade. The side is that of the resting orders.
type tardisLine struct {
	step
	key             levelKey
	number          int // of the line
	sent, received  time.Time
	snapshot, sided bool
}

// tardisFile is one of the two files.
type tardisFile struct {
	*table
	name   string // for errors; "" for the file that the caller names in them
	trades bool
	column struct{ exchange, symbol, sent, received, snapshot, side, price, amount int }
	// line is the next line to play, if more is set.
	line tardisLine
	more bool
}

// statedLevel is what the file of levels has last said about a level.
type statedLevel struct {
	qty    int64
	number int // of the line
	// traded is when the first trade since then took from the level; zero: none did.
	traded time.Time
}

type tardisReader struct {
	*File
	levels, trades *tardisFile // trades may be nil
	symbols        *symbolChoice
	clock          fileClock
	book           *recordedBook[levelKey]
	stated         map[levelKey]statedLevel
	// lowered has the trades that have set statedLevel.traded, the oldest first.
	lowered []tardisLine
	// snapshots has, by instrument, the first line of the snapshot that is being read, or 0.
	snapshots []int
	// message is the first line with the local timestamp of the last line.
	message tardisLine
}

func (f *File) tardisFile(c content, name string) (*tardisFile, error) {
	t, err := newTable(c)
	if err != nil {
		return nil, err
	}
	f.nameIgnored(t, "exchange", "symbol", "timestamp", "local_timestamp", "is_snapshot", "id", "side", "price", "amount")
	file := &tardisFile{table: t, name: name, trades: c.format == tardisTradesFormat}
	at := &file.column
	at.exchange, at.symbol, at.snapshot = t.column("exchange"), t.column("symbol"), t.column("is_snapshot")
	at.sent, at.received = t.column("timestamp", "local_timestamp"), t.column("local_timestamp", "timestamp")
	at.side, at.price, at.amount = t.column("side"), t.column("price"), t.column("amount")
	return file, nil
}

// tardis reads a file of levels with its trades, in either order. The second file may be nil.
func (f *File) tardis(first content, second *source) (_ reader, err error) {
	r := &tardisReader{File: f, stated: map[levelKey]statedLevel{}, snapshots: make([]int, len(f.Instruments))}
	r.levels, err = f.tardisFile(first, "")
	if err == nil && second != nil {
		r.trades, err = f.tardisFile(second.content, second.name)
	}
	if err != nil {
		return nil, err
	}
	if r.levels.trades {
		r.levels, r.trades = r.trades, r.levels
	}
	if r.levels == nil {
		return nil, otherFormat("it looks like Tardis' trades, which have no book; name the file " +
			tardisBookName + " of the same day too")
	}
	r.symbols, err = f.chooseSymbols(r.levels.table, r.levels.column.symbol)
	if err != nil {
		return nil, err
	}
	if r.trades == nil {
		f.notify("no file with Tardis' trades was named or found, so the levels change without any trade")
	} else if err := r.checkPair(); err != nil {
		return nil, err
	}
	return func(emit func(step) error) error {
		r.book = newRecordedBook[levelKey](f, emit, levelTotals)
		return r.readAll()
	}, nil
}

// checkPair refuses trades of another exchange, symbol or day, as far as the first lines show it.
func (r *tardisReader) checkPair() error {
	levels, trades := r.levels.preview(), r.trades.preview()
	if len(levels) == 0 || len(trades) == 0 {
		return nil
	}
	ofLevels, ofTrades := levels[0].at(r.levels.column.exchange), trades[0].at(r.trades.column.exchange)
	if ofLevels != ofTrades && ofLevels != "" && ofTrades != "" {
		return fmt.Errorf("the book is from %q, and the trades are from %q; name two files of one exchange",
			ofLevels, ofTrades)
	}
	began, err1 := r.levels.timestamp(&levels[0], r.levels.column.received, time.Microsecond)
	traded, err2 := r.trades.timestamp(&trades[0], r.trades.column.received, time.Microsecond)
	const nearMidnight = time.Minute
	if cmp.Or(err1, err2) == nil && !began.Truncate(day).Equal(traded.Truncate(day)) &&
		began.Sub(traded).Abs() > nearMidnight {
		return fmt.Errorf("the book begins on %s, and the trades begin on %s; name two files of one day",
			began.Format(time.DateOnly), traded.Format(time.DateOnly))
	}
	return nil
}

func (r *tardisReader) readAll() error {
	err := r.readLine(r.levels)
	if err == nil && r.trades != nil {
		err = r.readLine(r.trades)
	}
	if err == nil && !r.levels.more {
		return r.symbols.finish()
	}
	if err == nil && r.trades != nil && !r.trades.more {
		r.notify("the file of trades has no trade in " + strings.Join(r.symbols.wanted, ", "))
	}
	for err == nil && r.book.err == nil {
		switch {
		case r.tradeIsNext():
			r.trade(&r.trades.line)
			err = r.readLine(r.trades)
		case r.levels.more:
			r.level(&r.levels.line)
			err = r.readLine(r.levels)
		default:
			r.endSnapshots()
			r.restore(func(*tardisLine) bool { return true })
			return cmp.Or(r.symbols.finish(), r.book.finish())
		}
	}
	return cmp.Or(err, r.book.err)
}

// tradeIsNext orders the lines by the exchange's time, with a trade before the change that it
// causes. Only the local timestamps never go back, so they decide where they are far apart.
func (r *tardisReader) tradeIsNext() bool {
	if r.trades == nil || !r.trades.more {
		return false
	}
	trade, level := &r.trades.line, &r.levels.line
	switch {
	case !r.levels.more:
		return true
	case trade.received.Sub(level.received).Abs() > tardisSkew:
		return trade.received.Before(level.received)
	}
	return !trade.sent.After(level.sent)
}

// readLine reads a file's next line about a wanted symbol.
func (r *tardisReader) readLine(f *tardisFile) error {
	for {
		line, err := f.next()
		f.more = err == nil
		if err == io.EOF {
			return nil
		}
		instrument := -1
		if err == nil {
			instrument, err = r.parse(f, &line)
		}
		if err != nil && f.more {
			err = line.fail(err)
		}
		if err != nil && f.name != "" {
			err = fmt.Errorf("with %s: %w", f.name, err)
		}
		if err != nil || instrument >= 0 {
			return err
		}
	}
}

// parse fills f.line, unless the line is about another symbol. It returns the instrument, or -1.
func (r *tardisReader) parse(f *tardisFile, line *record) (instrument int, err error) {
	switch symbol := line.at(f.column.symbol); {
	case !f.trades:
		instrument, err = r.symbols.instrument(symbol, "")
	case f.column.symbol >= 0 && r.levels.column.symbol >= 0:
		instrument = r.symbols.index(symbol)
	case len(r.Instruments) > 1:
		err = errNoSymbols
	}
	if err != nil || instrument < 0 {
		return instrument, err
	}
	l := &f.line
	*l = tardisLine{step: step{instrument: instrument}, number: line.line, sided: true}
	units := r.Instruments[instrument].Decimals
	var errs [5]error
	l.sent, errs[0] = f.timestamp(line, f.column.sent, time.Microsecond)
	l.received, errs[1] = f.timestamp(line, f.column.received, time.Microsecond)
	l.price, errs[2] = f.number(line, f.column.price, units.Price())
	l.qty, l.unfitQty, errs[3] = f.amount(line, f.column.amount, units.Quantity())
	errs[4] = f.parseWords(line)
	l.key = levelKey{instrument: instrument, side: l.side, price: l.price}
	if l.price <= 0 {
		l.key.unfit = strings.Clone(line.at(f.column.price))
	}
	return instrument, cmp.Or(errs[:]...)
}

// parseWords reads the columns side and is_snapshot. A trade has the side of the incoming order.
func (f *tardisFile) parseWords(line *record) (err error) {
	switch side := strings.ToLower(line.at(f.column.side)); {
	case side == "bid" && !f.trades, side == "sell" && f.trades:
		f.line.side = book.Buy
	case side == "ask" && !f.trades, side == "buy" && f.trades:
		f.line.side = book.Sell
	case f.trades && (side == "unknown" || side == ""):
		f.line.sided = false
	case f.trades:
		return fmt.Errorf("side %q: a trade's side is buy, sell or unknown", side)
	default:
		return fmt.Errorf("side %q: a level's side is bid or ask", side)
	}
	if f.trades {
		return nil
	}
	f.line.snapshot, err = strconv.ParseBool(line.at(f.column.snapshot))
	if err != nil {
		return fmt.Errorf("is_snapshot %q: it is true or false", line.at(f.column.snapshot))
	}
	return nil
}

// advance moves the book to a line's time.
func (r *tardisReader) advance(l *tardisLine) {
	r.restore(func(trade *tardisLine) bool { return l.received.Sub(trade.received) > tardisSkew })
	r.book.advance(r.clock.since(l.received))
}

func (r *tardisReader) level(l *tardisLine) {
	if !l.received.Equal(r.message.received) {
		r.message = *l
	}
	start := &r.snapshots[l.instrument]
	switch stated := r.stated[l.key]; {
	case !l.snapshot:
		r.endSnapshot(l.instrument)
	case *start == 0:
		*start = l.number
	case stated.number >= *start && stated.number < r.message.number:
		*start = r.message.number // a snapshot has each level once, so this is the next snapshot
	}
	r.advance(l)
	if o, stated := r.book.open[l.key], r.stated[l.key]; o != nil && !stated.traded.IsZero() {
		// A trade may be reported after its line, so only a fall of the amount confirms it.
		r.book.send(step{op: opConfirm, instrument: l.instrument, id: o.id, qty: stated.qty - max(o.qty, l.qty)})
	}
	delete(r.stated, l.key)
	if l.qty != 0 {
		r.stated[l.key] = statedLevel{qty: l.qty, number: l.number}
	}
	r.book.setLevel(l.key, l.step)
	if len(r.stated) > maxRecorded {
		r.book.err = errors.New("it has too many levels; a file must remove a level with the amount 0")
	}
}

// endSnapshot removes the levels that a snapshot has left out. The other levels keep their orders,
// so the book is never empty in between.
func (r *tardisReader) endSnapshot(instrument int) {
	start := r.snapshots[instrument]
	if start == 0 {
		return
	}
	r.snapshots[instrument] = 0
	maps.DeleteFunc(r.stated, func(key levelKey, stated statedLevel) bool {
		return key.instrument == instrument && stated.number < start
	})
	r.book.endAll(func(key levelKey, _ *recordedOrder) bool {
		_, stated := r.stated[key]
		return !stated
	})
}

func (r *tardisReader) endSnapshots() {
	for instrument := range r.snapshots {
		r.endSnapshot(instrument)
	}
}

func (r *tardisReader) trade(l *tardisLine) {
	r.endSnapshot(l.instrument)
	r.advance(l)
	if l.qty == 0 {
		return
	}
	if !l.sided {
		l.side = book.Sell
		if r.book.crossing(&l.step) != nil {
			l.side = book.Buy
		}
		l.key.side = l.side
	}
	if o, stated := r.book.open[l.key], r.stated[l.key]; o != nil && o.state != stale && stated.traded.IsZero() {
		stated.traded = l.received
		r.stated[l.key] = stated
		r.lowered = append(r.lowered, *l)
	}
	r.book.execute(l.key, l.step)
}

// restore gives levels their stated amounts back, for the oldest trades that are due and that no
// line about the level has followed.
func (r *tardisReader) restore(due func(trade *tardisLine) bool) {
	for len(r.lowered) > 0 && due(&r.lowered[0]) {
		trade := r.lowered[0]
		r.lowered = r.lowered[1:]
		stated := r.stated[trade.key]
		if !stated.traded.Equal(trade.received) {
			continue
		}
		stated.traded, trade.qty, trade.unfitQty = time.Time{}, stated.qty, 0
		r.stated[trade.key] = stated
		r.book.settle()
		if r.book.crossing(&trade.step) == nil {
			r.book.setLevel(trade.key, trade.step)
		}
	}
}
