package fix

import (
	"math"

	"exchange/book"
)

// PhaseView is a MarketView that has phases, auctions and price bands. With a plain MarketView all
// instruments trade continuously.
type PhaseView interface {
	MarketView
	// TradingDays gives TradingDayOf each of the instruments, all of one moment.
	TradingDays(instruments ...uint16) []TradingDay
}

// TradingDay is where an instrument is in its day. Prices are in ticks, and quantities in lots.
type TradingDay struct {
	// State and Point are those of MarketView.State.
	State, Point byte
	Phase        book.TradingPhase
	// Extended tells that the call was extended.
	Extended   bool
	Indication book.Indication
	// Low and High are the collar, or without one the corridors, around Reference. All three are 0
	// if the instrument has neither.
	Low, High, Reference int64
}

// TradingDayOf reads an instrument's day. Instrument 0 is the market as a whole, which has only
// Point and Phase.
func TradingDayOf(m *book.Market, instrument uint16) TradingDay {
	if instrument == 0 {
		return TradingDay{Point: m.Phase(), Phase: marketPhase(m)}
	}
	present := m.Current(instrument)
	status := m.PhaseStatus(present)
	d := TradingDay{State: m.Instrument(present).State, Point: m.Phase(), Phase: status.Phase, Extended: status.Extensions > 0}
	if present != instrument { // the ticks of an old number are others
		return d
	}
	if d.inCall() {
		d.Indication = m.Indication(instrument)
	}
	switch b := m.Bands(instrument); {
	case b.CollarHigh != math.MaxInt64:
		d.Low, d.High, d.Reference = max(b.CollarLow, 1), b.CollarHigh, b.Reference
	case b.CorridorHigh != math.MaxInt64:
		d.Low, d.High, d.Reference = max(b.CorridorLow, 1), b.CorridorHigh, b.Reference
	}
	return d
}

// marketPhase is continuous while any instrument is between its opening and its closing call.
// Otherwise it is the closing call, the opening call or closed: the first that an instrument has.
func marketPhase(m *book.Market) book.TradingPhase {
	phase := book.PhaseContinuous // of a market without instruments
	for n := 1; n <= m.NumInstruments(); n++ {
		switch own := m.PhaseStatus(uint16(n)).Phase; {
		case m.InstrumentEntry(uint16(n)).Retired:
		case own == book.PhaseClosed || own == book.PhaseOpeningCall || own == book.PhaseClosingCall:
			phase = max(phase, own)
		default:
			return book.PhaseContinuous
		}
	}
	return phase
}

func (d *TradingDay) inCall() bool {
	return d.Phase.IsCall() && d.Point == book.StartOfMarketHours && d.State == book.StateTrading
}

// tradingDay reads a subscription's instrument, without the bands, which no update has.
func (a *Acceptor) tradingDay(instrument uint16) (d TradingDay) {
	if view, ok := a.cfg.Market.(PhaseView); ok {
		d = view.TradingDays(instrument)[0]
		d.Low, d.High, d.Reference = 0, 0, 0
	} else {
		d.State, d.Point = a.cfg.Market.State(instrument)
	}
	return d
}

// SecurityTradingStatus (326).
const (
	statusHalted          = 2
	statusPriceIndication = 5 // a call in FIX.4.2
	statusReady           = 17
	statusNotAvailable    = 18
	statusPreOpen         = 21 // a call in later versions
)

func tradingStatus(state *marketState, v *Version) uint64 {
	switch d := &state.day; {
	case d.Point != book.StartOfMarketHours, state.removed:
		return statusNotAvailable
	case d.State == book.StateHalted:
		return statusHalted
	case d.Phase == book.PhaseClosed:
		return statusNotAvailable
	case d.Phase == book.PhaseContinuous:
		return statusReady
	case v.old:
		return statusPriceIndication
	}
	return statusPreOpen
}

// subSessions has the TradingSessionSubID (625) of each phase in which orders are taken.
var subSessions = [...]byte{book.PhaseContinuous: '3', book.PhaseOpeningCall: '2', book.PhaseClosingCall: '4',
	book.PhaseIntradayCall: '6', book.PhaseVolatilityCall: '6'}

// securityStatusBody writes the body of a SecurityStatus (f).
func securityStatusBody(e *encoder, ev *book.Event, s *subscription, state *marketState, ctx *EncodeContext) {
	const auctionExtended, volatilityInterruption = '1', '3' // SecurityTradingEvent (1174)
	in, _ := ctx.Instruments.InstrumentByNumber(s.instrument)
	v, d, status := ctx.Version, &state.day, tradingStatus(state, ctx.Version)
	call := d.inCall() && !state.removed
	indicated := call && d.Indication.Volume > 0
	if indicated {
		e.price(tagLastPx, &in, d.Indication.Price)
	}
	e.text(tagSymbol, in.Symbol)
	switch {
	case !v.has("f", tagText):
	case state.removed:
		e.text(tagText, removedText)
	case s.revised:
		e.bytes(tagText, appendSteps(nil, &in, true))
	case call:
		e.text(tagText, d.Phase.String())
	}
	e.time(tagTransactTime, ev.Time, ctx.Precision, &ctx.second)
	e.text(tagSecurityStatusReqID, s.id)
	e.uint(tagSecurityTradingStatus, status)
	if indicated {
		e.quantity(tagBuyVolume, &in, d.Indication.Volume+max(d.Indication.Surplus, 0))
		e.quantity(tagSellVolume, &in, d.Indication.Volume-min(d.Indication.Surplus, 0))
	}
	standard := v.ApplVerID != "" // FIX.4.4 has the field, but no values for it
	if call && !v.old || status == statusReady && standard {
		e.char(tagTradingSessionSubID, subSessions[d.Phase])
	}
	switch {
	case !call || !standard:
	case d.Phase == book.PhaseVolatilityCall:
		e.char(tagSecurityTradingEvent, volatilityInterruption)
	case d.Extended:
		e.char(tagSecurityTradingEvent, auctionExtended)
	}
}

// MDEntryType (269) of a call.
const (
	entryOpening   = '4'
	entryClosing   = '5'
	entryImbalance = 'A'
	entryAuction   = 'Q'
)

// callKinds gives the kinds of these entries.
var callKinds = map[string]entryKinds{"4": openingPrice, "5": closingPrice, "A": imbalance, "Q": auctionPrice}

// callEntry is an indicative price with the volume, or the imbalance at that price. A qty below 0
// is a surplus of sells.
type callEntry struct {
	kind       byte
	price, qty int64
}

// callEntries are those of a call that a subscription has asked for. There are none without an
// indicative price.
func callEntries(d *TradingDay, kinds entryKinds) (entries []callEntry) {
	in := d.Indication
	if in.Volume == 0 {
		return nil
	}
	if closing := d.Phase == book.PhaseClosingCall; closing && kinds&closingPrice != 0 {
		entries = append(entries, callEntry{entryClosing, in.Price, in.Volume})
	} else if !closing && kinds&openingPrice != 0 {
		entries = append(entries, callEntry{entryOpening, in.Price, in.Volume})
	}
	if kinds&auctionPrice != 0 {
		entries = append(entries, callEntry{entryAuction, in.Price, in.Volume})
	}
	if kinds&imbalance != 0 {
		entries = append(entries, callEntry{entryImbalance, in.Price, in.Surplus})
	}
	return entries
}

// callEntry writes what follows the type, and in X the symbol.
func (w *entryWriter) callEntry(c callEntry) {
	const moreBuyers, moreSellers, theoretical = 'P', 'Q', '5'
	w.priceAndSize(c.price, max(c.qty, -c.qty), 0)
	switch {
	case c.kind == entryOpening || c.kind == entryClosing:
		w.e.char(tagOpenCloseSettlFlag, theoretical)
	case c.kind == entryImbalance && c.qty > 0:
		w.e.char(tagTradeCondition, moreBuyers)
	case c.qty < 0:
		w.e.char(tagTradeCondition, moreSellers)
	}
}

// eachCallChange tells the entries of a call that are gone, new or changed.
func eachCallChange(before, after []callEntry, tell func(action byte, c callEntry)) {
	of := func(entries []callEntry, kind byte) (callEntry, bool) {
		for _, c := range entries {
			if c.kind == kind {
				return c, true
			}
		}
		return callEntry{}, false
	}
	for _, c := range before {
		if _, still := of(after, c.kind); !still {
			tell(entryGone, c)
		}
	}
	for _, c := range after {
		switch old, was := of(before, c.kind); {
		case !was:
			tell(entryNew, c)
		case old != c:
			tell(entryChanged, c)
		}
	}
}

// ReadsMarket tells whether Deliver calls the MarketView for an event, which may wait.
func (a *Acceptor) ReadsMarket(ev *book.Event) bool { return IsMarketData(ev) || a.listsBands(ev) }

// listsBands tells whether an event is a SecurityList whose version has price bands.
func (a *Acceptor) listsBands(ev *book.Event) bool {
	if ev.Kind != book.SessionMessageSent || ev.Code != codeSecurityList || listRangeOf(ev).first == 0 || a.session.Version == nil {
		return false
	}
	_, known := a.cfg.Market.(PhaseView)
	return known && a.session.Version.ApplVerID != ""
}

// sendSecurityList writes a SecurityList with the bands of the moment. They move with each trade,
// so the list has none when it is sent again.
func (a *Acceptor) sendSecurityList(now int64, ev *book.Event) {
	days, ctx := a.cfg.Market.(PhaseView).TradingDays(fragmentOf(ev)...), a.context(now, false)
	ctx.days = &days
	a.out, ctx.days = EncodeEvent(a.out, ev, ctx), nil
}
