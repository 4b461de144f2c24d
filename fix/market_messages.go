package fix

import (
	"bytes"

	"exchange/book"
)

// encodeMarketData appends a MarketDataSnapshotFullRefresh (W), MarketDataIncrementalRefresh (X),
// SecurityStatus (f) or TradingSessionStatus (h).
func (a *Acceptor) encodeMarketData(ev *book.Event, s *subscription, state *marketState, ctx *EncodeContext) []byte {
	e := encoderOn(a.out)
	header(&e, ctx, oneByteType(ev.Code), ev.OutSeq, ev.Time, nil)
	instrument, _ := ctx.Instruments.InstrumentByNumber(s.instrument)
	w := entryWriter{e: &e, instrument: &instrument, ctx: ctx}
	switch ev.Code {
	case 'W':
		e.text(tagSymbol, instrument.Symbol)
		e.text(tagMDReqID, s.id)
		w.full(s, state)
		if ctx.Version.has("W", tagLastUpdateTime) {
			e.time(tagLastUpdateTime, ev.Time, ctx.Precision, &ctx.second)
		}
	case 'X':
		e.text(tagMDReqID, s.id)
		w.changes(s, state)
	case 'h':
		tradingSessionBody(&e, s, state.phase)
	case 'f':
		e.text(tagSymbol, instrument.Symbol)
		switch {
		case !ctx.Version.has("f", tagText):
		case state.removed:
			e.text(tagText, removedText)
		case s.revised:
			e.bytes(tagText, appendSteps(nil, &instrument, true))
		}
		e.time(tagTransactTime, ev.Time, ctx.Precision, &ctx.second)
		e.text(tagSecurityStatusReqID, s.id)
		e.uint(tagSecurityTradingStatus, tradingStatus(state))
	}
	return e.finish()
}

// tradingStatus is SecurityTradingStatus (326).
func tradingStatus(state *marketState) uint64 {
	const halted, ready, notAvailable = 2, 17, 18
	switch {
	case state.phase != 'Q', state.removed:
		return notAvailable
	case state.state == 'H':
		return halted
	}
	return ready
}

// entryWriter writes the entries of W and X. Their number comes first, so they are counted before
// they are written.
type entryWriter struct {
	e          *encoder
	instrument *Instrument
	ctx        *EncodeContext
}

// MDEntryType (269) by side, and of trades.
var entryTypes = [2]byte{'0', '1'}

const entryTrade = '2'

func (w *entryWriter) full(s *subscription, state *marketState) {
	count := len(state.sides[0]) + len(state.sides[1]) + len(state.trades)
	onlyLast := state.qty != 0 && len(state.trades) == 0
	if onlyLast || state.earlier.qty != 0 {
		count++
	}
	w.e.uint(tagNoMDEntries, uint64(count))
	for side, levels := range state.sides {
		for _, l := range levels {
			w.e.char(tagMDEntryType, entryTypes[side])
			w.priceAndSize(l.Price, l.Qty, l.Orders)
		}
	}
	if onlyLast {
		w.e.char(tagMDEntryType, entryTrade)
		w.priceAndSize(state.price, state.qty, 0)
	} else if t := state.earlier; t.qty != 0 {
		w.e.char(tagMDEntryType, entryTrade)
		w.e.end(w.instrument.appendPriceUnits(w.e.tag(tagMDEntryPx), t.price))
		w.e.quantity(tagMDEntrySize, &Instrument{Lot: 1, Decimals: w.instrument.Decimals}, t.qty)
	}
	for _, t := range state.trades {
		w.e.char(tagMDEntryType, entryTrade)
		w.newTrade(t)
	}
}

// newTrade writes a trade with its time, which tells it from a last trade that a snapshot repeats.
func (w *entryWriter) newTrade(t MarketTrade) {
	w.priceAndSize(t.Price, t.Qty, 0)
	var room [32]byte
	date, time, _ := bytes.Cut(w.ctx.second.append(room[:0], t.Time, w.ctx.Precision), []byte("-"))
	w.e.bytes(tagMDEntryDate, date)
	w.e.bytes(tagMDEntryTime, time)
}

// MDUpdateAction (279).
const (
	entryNew     = '0'
	entryChanged = '1'
	entryGone    = '2'
)

// changes writes the levels that are new, changed or gone since what was sent, twice: once to count
// them. The new trades follow.
func (w *entryWriter) changes(s *subscription, state *marketState) {
	count := len(state.trades)
	w.eachChange(s, state, func(byte, byte, book.PriceLevel) { count++ })
	w.e.uint(tagNoMDEntries, uint64(count))
	w.eachChange(s, state, func(action, kind byte, l book.PriceLevel) {
		w.e.char(tagMDUpdateAction, action)
		w.e.char(tagMDEntryType, kind)
		w.e.text(tagSymbol, w.instrument.Symbol)
		w.priceAndSize(l.Price, l.Qty, l.Orders)
	})
	for _, t := range state.trades {
		w.e.char(tagMDUpdateAction, entryNew)
		w.e.char(tagMDEntryType, entryTrade)
		w.e.uint(tagMDEntryID, t.Match)
		w.e.text(tagSymbol, w.instrument.Symbol)
		w.newTrade(t)
	}
}

func (w *entryWriter) eachChange(s *subscription, state *marketState, tell func(action, kind byte, l book.PriceLevel)) {
	for side := range state.sides {
		before, after := s.sent.sides[side], state.sides[side]
		for _, l := range before {
			if _, still := levelAt(after, l.Price); !still {
				tell(entryGone, entryTypes[side], l)
			}
		}
		for _, l := range after {
			switch old, was := levelAt(before, l.Price); {
			case !was:
				tell(entryNew, entryTypes[side], l)
			case !sameLevel(old, l):
				tell(entryChanged, entryTypes[side], l)
			}
		}
	}
	if len(state.trades) == 0 && (state.price != s.sent.price || state.qty != s.sent.qty) { // no TradeView
		tell(entryNew, entryTrade, book.PriceLevel{Price: state.price, Qty: state.qty})
	}
}

func levelAt(levels []book.PriceLevel, price int64) (book.PriceLevel, bool) {
	for _, l := range levels {
		if l.Price == price {
			return l, true
		}
	}
	return book.PriceLevel{}, false
}

func (w *entryWriter) priceAndSize(ticks, lots int64, orders int) {
	w.e.price(tagMDEntryPx, w.instrument, ticks)
	w.e.quantity(tagMDEntrySize, w.instrument, lots)
	if orders > 0 {
		w.e.uint(tagNumberOfOrders, uint64(orders))
	}
}
