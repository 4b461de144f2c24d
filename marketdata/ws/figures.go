package ws

import (
	"cmp"
	"encoding/binary"
	"io"
	"slices"
	"sync"

	"exchange/book"
	"exchange/marketdata/itch"
)

// Figures are all instruments' last trades and candles. A Market makes those of its own session
// from the feed, but only while it has clients, and the feed of an earlier session is gone. So a
// replica also counts every trade in a Figures, keeps that with its state, and gives each session's
// Market what came before it (Config.Earlier). The zero value has no trades.
type Figures struct {
	earlier *EarlierFigures
	present []*history // by locate; nil: no trade in this session. They have no earlier layer.
	// generation rises with each Clone. A history of another generation is shared.
	generation uint64
	// log and cancels are of the present session (cancel.go). Either may be nil.
	log     *tradeLog
	cancels *TradeCancels
}

// EarlierFigures are the figures up to the end of a session. They never change, and any goroutine
// may use them. Nil has no trades.
type EarlierFigures struct {
	packed func() []*packedHistory // by locate; the first call makes them
}

// Pack does the work that Figures.NextSession has left, and frees the ended session's memory. The
// first use of the figures would do it too.
func (e *EarlierFigures) Pack() { e.all() }

func (e *EarlierFigures) all() []*packedHistory {
	if e == nil {
		return nil
	}
	return e.packed()
}

func (e *EarlierFigures) of(locate uint16) *packedHistory { return element(e.all(), int(locate)) }

// element is all[i], or nil beyond the end.
func element[T any](all []*T, i int) *T {
	if i >= len(all) {
		return nil
	}
	return all[i]
}

// Add takes events[i], which is on the feed. It counts a trade or an auction, and takes a cancelled
// trade back. events has all events of its command.
func (f *Figures) Add(events []book.Event, i int, info itch.InstrumentInfo) {
	e := &events[i]
	locate := cmp.Or(info.Locate, e.Instrument)
	t := Trade{ID: e.Match, Price: uint32(e.LastPrice * info.Tick), Size: uint64(e.LastQty * info.Lot), Maker: 'B',
		Time: e.Time}
	switch {
	case e.Kind == book.Filled && e.Code == 0:
		t.Maker = publishedSide(events, i, f.own(locate))
	case e.Kind == book.Filled && e.Code == book.Correction:
		if all := f.cancels.all(); len(all) > 0 {
			t.Maker, t.first = all[len(all)-1].trade.Maker, f.own(locate).placeOf(&all[len(all)-1])
		}
	case e.Kind == book.Uncrossed && e.Indication().Volume > 0:
		auction := e.Indication()
		t.Price, t.Size, t.Auction = uint32(auction.Price*info.Tick), uint64(auction.Volume*info.Lot), true
	case e.Kind == book.TradeCancelled:
		f.cancel(locate, e, &info)
		return
	default:
		return
	}
	f.own(locate).add(t)
	if f.log != nil {
		f.log.add(locate, &t)
	}
}

// own gives an instrument's history to be changed.
func (f *Figures) own(locate uint16) *history {
	for len(f.present) <= int(locate) {
		f.present = append(f.present, nil)
	}
	h := f.present[locate]
	switch {
	case h == nil:
		h = new(history)
	case h.generation != f.generation:
		h = h.clone()
	default:
		return h
	}
	h.generation, f.present[locate] = f.generation, h
	return h
}

// publishedSide is the resting side of the trade events[i] as clients are told it. The feed keeps
// the side of a hidden order secret, so this is what Market.makerOf concludes from the command's
// other messages. h has the instrument's trades before this one.
func publishedSide(events []book.Event, i int, h *history) byte {
	trade := &events[i]
	if trade.Feed != itch.Trade {
		return sideLetter(trade.Side)
	}
	var bought, sold bool // an order of that side has entered the book since the trade before
	for j := i - 1; j >= 0 && events[j].Index == trade.Index; j-- {
		e := &events[j]
		if e.Instrument != trade.Instrument {
			continue
		}
		if e.Feed == itch.CrossTrade {
			break
		}
		if e.Feed == itch.AddOrder {
			bought, sold = bought || e.Side == book.Buy, sold || e.Side == book.Sell
		}
		if (e.Feed == itch.OrderExecuted || e.Feed == itch.Trade) && h.count > 0 {
			if maker := h.trades[(h.count-1)%TradesKept].Maker; maker == 'B' && !sold || maker == 'S' && !bought {
				return maker // the incoming order goes on
			}
			break
		}
	}
	for j := i + 1; j < len(events) && events[j].Index == trade.Index; j++ {
		switch e := &events[j]; {
		case e.Instrument != trade.Instrument:
		case e.Feed == itch.OrderExecuted:
			return sideLetter(e.Side)
		case e.Feed == itch.AddOrder:
			return opposite(sideLetter(e.Side))
		}
	}
	return 'B'
}

func sideLetter(s book.Side) byte {
	if s == book.Buy {
		return 'B'
	}
	return 'S'
}

// Earlier gives the figures of the sessions before the present one.
func (f *Figures) Earlier() *EarlierFigures { return f.earlier }

// NextSession ends the present session. It takes no time: see EarlierFigures.Pack.
func (f *Figures) NextSession() {
	earlier, ended := f.earlier, f.present
	f.present, f.cancels = nil, nil
	if f.log != nil {
		f.log = &tradeLog{writer: rowWriter{rows: f.log.writer.rows[:0]}}
	}
	f.earlier = &EarlierFigures{sync.OnceValue(func() []*packedHistory {
		all := make([]*packedHistory, max(len(earlier.all()), len(ended)))
		copy(all, earlier.all())
		for locate, h := range ended {
			if h != nil {
				whole := *h // a clone may be reading h
				whole.earlier = all[locate]
				all[locate] = whole.pack()
			}
		}
		return all
	})}
}

// Clone gives the figures as they are now, for another goroutine, which must not add to them. It
// copies one pointer for each instrument; the next trade of an instrument copies its history.
func (f *Figures) Clone() *Figures {
	f.generation++
	c := &Figures{earlier: f.earlier, present: slices.Clone(f.present), log: f.log.clone()}
	c.Cancels().set(slices.Clip(f.cancels.all()))
	return c
}

// Figures gives the market's trades and candles. The market is not to be used afterwards.
func (m *Market) Figures() *Figures {
	f := &Figures{earlier: m.cfg.Earlier, present: make([]*history, len(m.products))}
	for _, p := range m.all {
		if h := p.history; h.count > 0 {
			h.earlier, f.present[p.book.Locate] = nil, &h
		}
	}
	return f
}

// writeAtOnce is how many bytes of figures are gathered for one write.
const writeAtOnce = 64 << 10

// WriteTo writes the figures: a little-endian u32 count of locates, and for each of them from 0 on
// the packed history of the earlier sessions, and that of the present one.
func (f *Figures) WriteTo(w io.Writer) (written int64, err error) {
	earlier := f.earlier.all()
	locates := max(len(earlier), len(f.present), 1)
	b := binary.LittleEndian.AppendUint32(nil, uint32(locates))
	for locate := range locates {
		var present *packedHistory
		if h := element(f.present, locate); h != nil {
			present = h.pack()
		}
		b = present.appendTo(element(earlier, locate).appendTo(b))
		if len(b) < writeAtOnce && locate < locates-1 {
			continue
		}
		n, err := w.Write(b)
		written, b = written+int64(n), b[:0]
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

// ReadFigures reads what Figures.WriteTo wrote, and gives what follows it in b.
func ReadFigures(b []byte) (f *Figures, rest []byte, err error) {
	if len(b) < 4 || binary.LittleEndian.Uint32(b) > 1<<16 {
		return nil, nil, errFiguresCut
	}
	earlier := make([]*packedHistory, binary.LittleEndian.Uint32(b))
	f = &Figures{earlier: &EarlierFigures{func() []*packedHistory { return earlier }},
		present: make([]*history, len(earlier))}
	b = b[4:]
	for locate := range earlier {
		var present *packedHistory
		earlier[locate], b, err = readPacked(b)
		if err == nil {
			present, b, err = readPacked(b)
		}
		if err != nil {
			return nil, nil, err
		}
		if present != nil {
			f.present[locate] = present.unpack()
		}
	}
	return f, b, nil
}
