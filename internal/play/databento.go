package play

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"time"

	"exchange/book"
	"exchange/internal/lab/orderflow"
)

// Databento's MBO reports a trade in three parts: T for the incoming order, F for each order that
// is filled, and then C or M, which take the filled quantity off the book. The reader plays the
// trade at the F, so it must not take the same quantity off again.

// The bits of the column flags.
const (
	flagTopOfBook = 64 // the line is the best price of a side, and not an order
	flagSnapshot  = 32
)

// undefinedPrice is how a file with fixed-point prices writes that a line has no price.
const undefinedPrice = "9223372036854775807"

type databentoKey struct {
	instrument int
	id         uint64
	// top is the side, A or B, of a line with flagTopOfBook.
	top string
}

type databentoReader struct {
	*table
	column struct{ time, symbol, number, publisher, action, side, price, size, id, flags int }
	// fixedDecimals is 9 if prices are whole billionths, and 0 if they are decimal numbers.
	fixedDecimals int
	symbols       *symbolChoice
	clock         fileClock
	book          *recordedBook[databentoKey]
	// filled has the quantity of each order's fills that no C or M has followed yet.
	filled map[databentoKey]int64
	feeds  []databentoFeed // by instrument
}

// databentoFeed is what a reader remembers about one instrument.
type databentoFeed struct {
	publisher string
	// trade is the last T, while only F has followed it. unplayed is set until one of those fills
	// is played as a trade.
	trade    databentoLine
	unplayed bool
	// auction is set while the fills are those of an auction.
	auction bool
}

type databentoLine struct {
	step
	key            databentoKey
	action, letter string // letter is the side: A, B or N
	priced         bool
}

func (f *File) databento(c content) (reader, error) {
	t, err := newTable(c)
	if err != nil {
		return nil, err
	}
	r := &databentoReader{table: t, filled: map[databentoKey]int64{}, feeds: make([]databentoFeed, len(f.Instruments))}
	at := &r.column
	at.time, at.flags = t.column("ts_recv", "ts_event"), t.column("flags")
	at.symbol, at.number = t.column("symbol", "instrument_id"), t.column("instrument_id")
	at.publisher, at.action, at.side = t.column("publisher_id"), t.column("action"), t.column("side")
	at.price, at.size, at.id = t.column("price"), t.column("size"), t.column("order_id")
	f.nameIgnored(t, "ts_recv", "ts_event", "rtype", "publisher_id", "instrument_id", "action", "side", "price", "size",
		"channel_id", "order_id", "flags", "ts_in_delta", "sequence", "symbol", "ts_out")
	r.symbols, err = f.chooseSymbols(t, at.symbol)
	if err != nil {
		return nil, err
	}
	if r.hasFixedPrices() {
		r.fixedDecimals = 9
	}
	return func(emit func(step) error) error {
		r.book = newRecordedBook[databentoKey](f, emit, allOrders)
		return r.readAll()
	}, nil
}

// hasFixedPrices reports whether the prices are whole billionths. Databento writes decimal prices
// with nine decimals, but a spreadsheet saves 13.000000000 as 13, and pandas adds ".0" to a whole
// number. So the size of the numbers counts too.
func (r *databentoReader) hasFixedPrices() bool {
	const lowestFixed = 1e6
	highest := 0.0
	for _, line := range r.preview() {
		text := strings.Replace(line.at(r.column.price), ",", ".", 1)
		value, err := strconv.ParseFloat(text, 64)
		if err != nil || !hasPrice(text) {
			continue
		}
		if value != math.Trunc(value) || strings.HasSuffix(text, ".000000000") {
			return false
		}
		highest = max(highest, math.Abs(value))
	}
	return highest >= lowestFixed
}

// wholeNumber reads a field that may be empty, or that pandas has ended with ".0".
func wholeNumber(text string, bits int) (uint64, error) {
	return strconv.ParseUint(cmp.Or(strings.TrimSuffix(text, ".0"), "0"), 10, bits)
}

func hasPrice(text string) bool {
	return text != "" && text != undefinedPrice && !strings.EqualFold(text, "nan")
}

func (r *databentoReader) readAll() error {
	for r.book.err == nil {
		line, err := r.next()
		if err == io.EOF {
			for i := range r.feeds {
				r.endTrade(&r.feeds[i])
			}
			return cmp.Or(r.symbols.finish(), r.book.finish())
		} else if err != nil {
			return err
		}
		if err := r.take(&line); err != nil {
			return line.fail(err)
		}
	}
	return r.book.err
}

func (r *databentoReader) take(line *record) error {
	instrument, err := r.symbols.instrument(line.at(r.column.symbol), line.at(r.column.number))
	if err != nil || instrument < 0 {
		return err
	}
	feed, publisher := &r.feeds[instrument], line.at(r.column.publisher)
	feed.publisher = cmp.Or(feed.publisher, publisher)
	if publisher != feed.publisher {
		return fmt.Errorf("the file has the books of the publishers %q and %q; keep the lines of one publisher_id",
			feed.publisher, publisher)
	}
	flags, err := wholeNumber(line.at(r.column.flags), 8)
	if err != nil {
		return fmt.Errorf("flags %q is not a number from 0 to 255", line.at(r.column.flags))
	}
	l, err := r.parse(line, instrument, flags)
	if err != nil {
		return err
	}
	if l.action != "F" {
		r.endTrade(feed)
	}
	// In a snapshot, ts_event is when the order was entered, which may be weeks ago.
	if flags&flagSnapshot == 0 || r.names[r.column.time] == "ts_recv" {
		at, err := r.timestamp(line, r.column.time, time.Nanosecond)
		if err != nil {
			return err
		}
		r.book.advance(r.clock.since(at))
	}
	return r.follow(feed, &l)
}

func (r *databentoReader) parse(line *record, instrument int, flags uint64) (l databentoLine, err error) {
	l.instrument, l.key.instrument = instrument, instrument
	l.action, l.letter = strings.ToUpper(line.at(r.column.action)), strings.ToUpper(line.at(r.column.side))
	if l.action == "R" || l.action == "N" {
		return l, nil
	}
	switch l.letter {
	case "A":
		l.side = book.Sell
	case "B":
	case "N", "":
		l.letter = "N"
	default:
		return l, fmt.Errorf("side %q: Databento's sides are A, B and N", l.letter)
	}
	if flags&flagTopOfBook != 0 {
		l.key.top = l.letter
	} else {
		l.key.id, err = wholeNumber(line.at(r.column.id), 64)
	}
	if err != nil {
		return l, fmt.Errorf("order_id %q is not a whole number; a spreadsheet may have rounded it",
			line.at(r.column.id))
	}
	units := r.book.books[instrument].Decimals
	l.priced = hasPrice(line.at(r.column.price))
	if l.priced {
		l.price, err = r.number(line, r.column.price, units.Price()-r.fixedDecimals)
	}
	if err != nil {
		return l, err
	}
	// A size is a whole number, so three digits after a sign are thousands.
	if size := line.at(r.column.size); r.in.Comma != ',' && likeThousands.MatchString(size) {
		return l, fmt.Errorf("size %q has a thousands separator; save the file without those", size)
	}
	l.qty, l.unfitQty, err = r.amount(line, r.column.size, units.Quantity())
	return l, err
}

func (r *databentoReader) follow(feed *databentoFeed, l *databentoLine) error {
	b := r.book
	switch l.action {
	case "A", "M":
		return r.rest(l)
	case "C":
		r.cancel(l)
	case "R":
		b.clear(l.instrument)
	case "T":
		feed.trade, feed.unplayed = *l, true
	case "F":
		r.fill(feed, l)
	case "N":
	default:
		return fmt.Errorf("action %q: Databento's actions are A, C, M, R, T, F and N", l.action)
	}
	return nil
}

// rest follows an A or M.
func (r *databentoReader) rest(l *databentoLine) error {
	b := r.book
	_, wasFilled := r.filled[l.key]
	delete(r.filled, l.key)
	switch {
	case !l.priced || l.qty == 0: // an empty side, or a market order that waits for an auction
		if b.open[l.key] != nil {
			b.cancel(l.key)
		} else if l.key.top == "" && !wasFilled {
			b.send(step{op: opUnknown})
		}
	case l.letter == "N":
		return errors.New("an order has the side N; it must be A or B")
	case l.action == "A" && l.key.top == "":
		b.add(l.key, l.step)
	default:
		b.modify(l.key, l.step)
	}
	return nil
}

// cancel follows a C, whose size is the quantity that it takes off.
func (r *databentoReader) cancel(l *databentoLine) {
	filled, wasFilled := r.filled[l.key]
	delete(r.filled, l.key)
	o := r.book.open[l.key]
	switch {
	case wasFilled && o == nil:
	case l.qty == 0 || o != nil && o.qty < 0:
		r.book.cancel(l.key)
	case l.qty < 0 || l.qty > filled:
		r.book.reduce(l.key, l.qty-max(min(filled, l.qty), 0))
	case l.qty < filled:
		r.filled[l.key] = filled - l.qty
	}
}

func (r *databentoReader) fill(feed *databentoFeed, l *databentoLine) {
	b := r.book
	in, o := &b.books[l.instrument], b.open[l.key]
	if l.letter != "N" && l.letter == feed.trade.letter && l.key == feed.trade.key {
		// The order was modified to a price at which it trades, so it is the incoming order. The C
		// or M that follows says what is left of it.
		if o != nil {
			b.provedOpen(o)
			b.withdraw(o, stale, orderflow.Cancel)
		}
		return
	}
	if len(r.filled) >= maxRecorded {
		clear(r.filled) // the file has fills without the lines that follow them
	}
	r.filled[l.key] += max(l.qty, 0)
	// An auction has no incoming order, and its orders have crossed before.
	feed.auction = feed.auction || (l.letter == "N" || feed.trade.letter == "N") && in.isCrossed()
	switch {
	case feed.auction:
		b.reduce(l.key, l.qty)
	case o == nil && l.letter == "N":
		b.execute(l.key, step{instrument: l.instrument, qty: l.qty, unfitQty: l.unfitQty})
	default:
		if o != nil && !b.fits(&l.step) {
			l.price = 0 // a price between two ticks becomes the order's price
		}
		feed.unplayed = false
		b.execute(l.key, l.step)
	}
}

// endTrade counts the last T as hidden if no displayed order's execution was played for it.
func (r *databentoReader) endTrade(feed *databentoFeed) {
	if feed.unplayed {
		r.book.send(step{op: opHidden})
	}
	feed.trade, feed.unplayed, feed.auction = databentoLine{}, false, false
}
