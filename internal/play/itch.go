package play

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"exchange/book"
	"exchange/marketdata/itch"
	"exchange/ouch/soupbin"
)

// framing is how a file separates ITCH messages. In both kinds a frame follows its length of 2
// bytes.
type framing int

const (
	noITCH   framing = iota
	messages         // a frame is a message, as in NASDAQ's files
	packets          // a frame is a packet of SoupBinTCP, as this exchange saves its feed
)

func framingOf(first []byte) framing {
	const loginAccepted = 31 // the length of that packet
	if len(first) < 4 {
		return noITCH
	}
	switch length := int(binary.BigEndian.Uint16(first)); {
	case length > 0 && length == itch.Len(first[2]):
		return messages
	case length == loginAccepted && first[2] == byte(soupbin.LoginAccepted),
		length > 1 && length == 1+itch.Len(first[3]) && first[2] == byte(soupbin.Sequenced):
		return packets
	}
	return noITCH
}

// itchReader follows the wanted symbols of a feed.
type itchReader struct {
	*File
	book    *recordedBook[uint64]
	symbols []string
	units   []book.Decimals // the file's, by instrument
	added   []bool          // by instrument
	// located has, by locate code, the instrument's index + 1, or notWanted; 0: it is not known.
	located [1 << 16]int32
	others  []string // the first symbols that are not wanted
	// midnight grows by a day when the timestamps begin at 0 again.
	midnight time.Duration
}

const notWanted = -1

func (f *File) readITCH(in *bufio.Reader, framed framing, emit func(step) error) error {
	r := &itchReader{File: f, book: newRecordedBook[uint64](f, emit, allOrders),
		symbols: f.recorded(func(i int) string { return f.Instruments[i].FeedSymbol }),
		units:   make([]book.Decimals, len(f.Instruments)), added: make([]bool, len(f.Instruments))}
	buffer := make([]byte, 1<<16)
	for number := 1; ; number++ {
		_, err := io.ReadFull(in, buffer[:2])
		if err == io.EOF {
			return r.finish()
		}
		frame := buffer[:binary.BigEndian.Uint16(buffer)]
		if err == nil {
			_, err = io.ReadFull(in, frame)
		}
		switch {
		case err == io.EOF || errors.Is(err, io.ErrUnexpectedEOF):
			return fmt.Errorf("it is cut off in message %d, at %s", number, formatTime(r.book.now))
		case err != nil || len(frame) == 0:
		case framed == messages:
			err = r.take(frame)
		case frame[0] == byte(soupbin.Sequenced):
			err = r.take(frame[1:])
		}
		if err != nil {
			return fmt.Errorf("message %d: %w", number, err)
		}
	}
}

func (r *itchReader) finish() error {
	if err := missingSymbol(r.symbols, r.added, r.others); err != nil {
		return err
	}
	return r.book.finish()
}

// take passes over the messages of other symbols before it decodes them: they are most of a file.
func (r *itchReader) take(message []byte) error {
	if len(message) >= 3 && message[0] != itch.StockDirectory &&
		r.located[binary.BigEndian.Uint16(message[1:])] == notWanted {
		return nil
	}
	var m itch.Message
	if err := itch.Decode(message, &m); errors.Is(err, itch.ErrUnknownType) {
		return nil
	} else if err != nil {
		return err
	}
	if m.Stock != (itch.Symbol{}) && (r.located[m.Locate] == 0 || m.Type == itch.StockDirectory) {
		r.locate(m.Locate, m.Stock.String())
	}
	if r.located[m.Locate] <= 0 {
		return nil
	}
	if r.midnight+time.Duration(m.Timestamp) < r.book.now-day/2 {
		r.midnight += day
	}
	r.book.advance(r.midnight + time.Duration(m.Timestamp))
	r.follow(int(r.located[m.Locate]-1), &m)
	return r.book.err
}

func (r *itchReader) locate(code uint16, symbol string) {
	r.located[code] = int32(slices.Index(r.symbols, symbol) + 1)
	if r.located[code] == 0 {
		r.located[code] = notWanted
		if len(r.others) < othersShown && !slices.Contains(r.others, symbol) {
			r.others = append(r.others, symbol)
		}
	}
}

func (r *itchReader) follow(instrument int, m *itch.Message) {
	b, from, to := r.book, r.units[instrument], r.Instruments[instrument].Decimals
	s := step{instrument: instrument, price: rescale(int64(m.Price), from.Price(), to.Price())}
	s.setQuantity(m.Shares, from.Quantity(), to.Quantity())
	switch m.Type {
	case itch.StockDirectory:
		r.units[instrument] = m.Directory.Decimals()
	case itch.TradingAction:
		b.pause(instrument, m.Code != book.StateTrading)
	case itch.AddOrder, itch.AddOrderMPID:
		r.added[instrument] = true
		if m.Side == 'S' {
			s.side = book.Sell
		}
		b.add(m.Ref, s)
	case itch.OrderExecuted:
		b.execute(m.Ref, s)
	case itch.ExecutedWithPrice:
		if m.Printable == 'N' { // an auction's fill, which the feed has for both sides
			b.reduce(m.Ref, s.qty)
			return
		}
		// The message has no side. A price between two ticks becomes the order's price.
		if b.open[m.Ref] == nil || !b.fits(&s) {
			s.price = 0
		}
		b.execute(m.Ref, s)
	case itch.OrderCancel:
		b.reduce(m.Ref, s.qty)
	case itch.OrderDelete:
		b.cancel(m.Ref)
	case itch.OrderReplace:
		old := b.open[m.Ref]
		b.cancel(m.Ref)
		if old != nil {
			s.side = old.side
			b.add(m.NewRef, s)
		}
	case itch.Trade, itch.CrossTrade:
		b.send(step{op: opHidden})
	}
}
