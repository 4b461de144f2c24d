package fix

import (
	"slices"

	"exchange/book"
)

// MarketView is the market as it is now, for MarketDataRequest and SecurityStatusRequest. Its
// methods may wait for the state machine, and are called under Deliver and Tick of one acceptor.
type MarketView interface {
	// Depth appends the side's best levels that are shown, best first, at most n.
	Depth(instrument uint16, side book.Side, n int, dst []book.PriceLevel) []book.PriceLevel
	// Last is the last trade in ticks and lots, 0 before the first.
	Last(instrument uint16) (price, qty int64)
	// State is the instrument's trading state ('T' or 'H') and the point of the day, the code of
	// the last SystemEvent.
	State(instrument uint16) (state, phase byte)
}

// TradeView is a MarketView that has every trade. With a plain MarketView, a subscription gets only
// the last trade, and only when its price or size has changed.
type TradeView interface {
	MarketView
	// FollowTrades is Last, and a cursor that stands behind that trade.
	FollowTrades(instrument uint16) (price, qty int64, cursor uint64)
	// Trades gives the instrument's next trades behind a cursor, the oldest first, at most n, and
	// the cursor behind them. kept is false if the next one is gone. The caller owns the slice.
	Trades(instrument uint16, cursor uint64, n int) (trades []MarketTrade, next uint64, kept bool)
}

// RevisionView is a MarketView that remembers an instrument's last trade over a change of its tick
// or lot.
type RevisionView interface {
	MarketView
	// EarlierTrade is the last trade in units, if it was under an earlier tick or lot; else 0.
	EarlierTrade(instrument uint16) (price, qty int64)
}

// MarketTrade is one trade: its match number, its price in ticks, its quantity in lots, and its
// time in ns since the Unix epoch.
type MarketTrade struct {
	Match      uint64
	Price, Qty int64
	Time       int64
	// Code is that of its events: 0, the cross type of an auction, or book.Correction.
	Code byte
	// Cancelled: this is the cancel of the trade Match, at Time.
	Cancelled bool
	// InUnits: the trade is from before a new tick or lot, so Price and Qty are in the units of the
	// instrument's Decimals.
	InUnits bool
}

// IsMarketTrade tells whether an event is the one that stands for a trade, or for its cancel. Each
// fill of an auction is a trade.
func IsMarketTrade(e *book.Event) bool {
	if e.Kind == book.Filled && e.Code != 0 { // the feed has only the shown shares of an auction
		return e.Resting && e.Flags&book.DropCopy == 0
	}
	return e.FeedSeq != 0 && (e.Kind == book.Filled || e.Kind == book.TradeCancelled)
}

// MarketTradeOf takes such an event.
func MarketTradeOf(e *book.Event) MarketTrade {
	return MarketTrade{Match: e.Match, Price: e.LastPrice, Qty: e.LastQty, Time: e.Time, Code: e.Code,
		Cancelled: e.Kind == book.TradeCancelled}
}

// Bounds of market data over a session.
const (
	// MaxSubscriptions is how many instruments a session may follow at a time, over all its
	// requests.
	MaxSubscriptions = 256
	// MaxLevels is how many price levels a side an answer has at most, whatever MarketDepth (264)
	// asks for.
	MaxLevels = 100
	// maxTrades is how many trades one message has at most.
	maxTrades = 100
)

// marketData is what one connection follows. It ends with the connection. What is sent of it takes
// numbers of the session, but it is never sent again: it would be old, so a ResendRequest fills
// over it.
type marketData struct {
	subscriptions []*subscription
	lists         []*listSubscription
	revision      uint64 // of the Listings, when all subscriptions had the present numbers
}

// entryKinds are the kinds of MDEntryType (269) that are given.
type entryKinds uint8

const (
	bids entryKinds = 1 << iota
	offers
	trades
	openingPrice
	closingPrice
	auctionPrice
	imbalance

	ofCall = openingPrice | closingPrice | auctionPrice | imbalance
)

// topic is what a subscription follows. That of a status is its MsgType.
type topic byte

const (
	ofPrices         topic = 0
	ofSecurity       topic = codeSecurityStatus
	ofTradingSession topic = codeSessionStatus
)

// subscription is one instrument that is followed, or asked for once.
type subscription struct {
	id         string
	instrument uint16
	levels     int
	kinds      entryKinds
	topic      topic
	// tradingSession is the client's name for it, if that is the topic.
	tradingSession string
	// incremental: only what changed is sent. once: the answer ends it.
	incremental, once bool
	// under: a message is on its way through the log.
	under bool
	// revised: the instrument has a new tick or lot since what was sent.
	revised bool
	sent    marketState
}

// marketState is what was sent last.
type marketState struct {
	known      bool
	sides      [2][]book.PriceLevel
	price, qty int64      // of the last trade
	day        TradingDay // of a status
	call       []callEntry
	removed    bool
	// earlier is the last trade in units, if a snapshot has none under the present tick and lot.
	earlier struct{ price, qty int64 }
	// trades are those that are new since the message before, and cursor stands behind them. lost:
	// the next one is gone.
	trades []MarketTrade
	cursor uint64
	lost   bool
}

// marketDataRequest answers a MarketDataRequest (V): a MarketDataSnapshotFullRefresh for each
// instrument, or one MarketDataRequestReject.
func (a *Acceptor) marketDataRequest(in *inbound) {
	m := in.m
	if a.cfg.Market == nil {
		a.unsupported(in)
		return
	}
	if !a.shortIDs(in, book.ClientIDLen, tagMDReqID) {
		return
	}
	id := string(m.get(tagMDReqID))
	if m.is(tagSubscriptionRequestType, '2') {
		a.unsubscribe(id, ofPrices)
		a.consume(in, 0)
		return
	}
	wanted, why := a.wanted(m, id)
	if why != 0 {
		c := a.consume(in, codeMarketDataReject)
		c.Reason = book.Reason(why)
		setText(c, []byte(id))
		return
	}
	for k, s := range wanted {
		if k == 0 {
			a.askMarketData(a.consume(in, codeMarketSnapshot), s)
		} else {
			a.askMarketData(a.sessionMessage(codeMarketSnapshot, 0), s)
		}
		a.market.subscriptions = append(a.market.subscriptions, s)
	}
}

// askMarketData fills the command that takes the number for what is sent of the subscription.
func (a *Acceptor) askMarketData(c *book.Command, s *subscription) {
	s.under = true
	setSubscribed(c, s.instrument)
	setText(c, []byte(s.id))
}

// wanted reads what a MarketDataRequest asks for; why is its MDReqRejReason (281) if it cannot be
// had, otherwise 0.
func (a *Acceptor) wanted(m *Message, id string) (wanted []*subscription, why byte) {
	levels, ok := parseUint(m.get(tagMarketDepth))
	switch {
	case !ok: // below 0
		why = '5'
	case m.is(tagAggregatedBook, 'N'): // order by order; what is given are prices
		why = '7'
	}
	if levels == 0 || levels > MaxLevels {
		levels = MaxLevels
	}
	var kinds entryKinds
	m.Body(a.session.Version, func(tag int, value []byte) {
		switch tag {
		case tagMDEntryType:
			switch string(value) {
			case "0":
				kinds |= bids
			case "1":
				kinds |= offers
			case "2":
				kinds |= trades
			default:
				kind := callKinds[string(value)]
				kinds |= kind
				if kind == 0 || a.session.Version.old { // FIX.4.2 cannot mark a price as indicative
					why = '8'
				}
			}
		case tagSymbol:
			instrument, ok := a.listed(value)
			if !ok && why == 0 {
				why = '0'
			}
			wanted = append(wanted, &subscription{
				id: id, instrument: instrument.Number, levels: int(levels), incremental: m.is(tagMDUpdateType, '1'),
				once: m.is(tagSubscriptionRequestType, '0'),
			})
		}
	})
	for _, s := range wanted {
		s.kinds = kinds
	}
	switch {
	case why != 0:
	case a.follows(id, ofPrices):
		why = '1'
	case len(wanted) == 0:
		why = '0'
	case len(wanted)+len(a.market.subscriptions) > MaxSubscriptions:
		why = '2'
	}
	return wanted, why
}

func (a *Acceptor) follows(id string, of topic) bool {
	for _, s := range a.market.subscriptions {
		if s.id == id && s.topic == of {
			return true
		}
	}
	return false
}

func (a *Acceptor) unsubscribe(id string, of topic) {
	kept := a.market.subscriptions[:0]
	for _, s := range a.market.subscriptions {
		if s.id != id || s.topic != of {
			kept = append(kept, s)
		}
	}
	clear(a.market.subscriptions[len(kept):])
	a.market.subscriptions = kept
}

// securityStatusRequest answers a SecurityStatusRequest (e) with a SecurityStatus, and one for a
// symbol that is not known with a BusinessMessageReject.
func (a *Acceptor) securityStatusRequest(in *inbound) {
	m := in.m
	if a.cfg.Market == nil {
		a.unsupported(in)
		return
	}
	if !a.shortIDs(in, book.ClientIDLen, tagSecurityStatusReqID, tagSymbol) {
		return
	}
	instrument, known := a.listed(m.get(tagSymbol))
	s := &subscription{id: string(m.get(tagSecurityStatusReqID)), instrument: instrument.Number, topic: ofSecurity}
	switch {
	case a.endsSubscription(in, s):
	case !known:
		a.refuseText(in, businessUnknownSecurity, "unknown instrument")
	default:
		a.subscribeToStatus(in, s, "SecurityStatusReqID is in use")
	}
}

// endsSubscription tells whether a request for a status ends the subscription, and then does that.
func (a *Acceptor) endsSubscription(in *inbound, s *subscription) bool {
	ends := in.m.is(tagSubscriptionRequestType, '2')
	if ends {
		a.unsubscribe(s.id, s.topic)
		a.consume(in, 0)
	}
	return ends
}

// subscribeToStatus answers a request for a status, and follows that if the request asks for it.
func (a *Acceptor) subscribeToStatus(in *inbound, s *subscription, idInUse string) {
	switch {
	case a.follows(s.id, s.topic):
		a.refuseText(in, businessOther, idInUse)
	case len(a.market.subscriptions) == MaxSubscriptions:
		a.refuseText(in, businessOther, "too many subscriptions")
	default:
		s.once = in.m.is(tagSubscriptionRequestType, '0')
		a.market.subscriptions = append(a.market.subscriptions, s)
		a.askMarketData(a.consume(in, byte(s.topic)), s)
	}
}

// followMarket asks for numbers for what has changed. Each change waits for the one before it to be
// sent, so a slow client gets fewer and newer books. It gets every trade, or its request is ended.
func (a *Acceptor) followMarket() {
	a.followRevisions()
	for _, s := range a.market.subscriptions {
		if s.under || s.once {
			continue
		}
		now := a.look(s)
		if now.lost {
			a.endSlowRequest(s)
			return // the list has changed
		}
		if s.revised || now.differs(&s.sent) {
			a.askUpdate(s)
		}
	}
}

// followRevisions gives subscriptions the present numbers of their instruments. A subscription
// first gets the remaining trades of the old number, and then all of the new one.
func (a *Acceptor) followRevisions() {
	revision := a.listingRevision()
	if revision == a.market.revision {
		return
	}
	all := true
	for _, s := range a.market.subscriptions {
		number := a.present(s.instrument).Number
		if number == s.instrument || number == 0 {
			continue
		}
		if now := a.look(s); s.under || len(now.trades) > 0 || now.lost {
			all = false
			continue
		}
		s.instrument, s.revised, s.sent = number, true, marketState{known: true}
	}
	if all {
		a.market.revision = revision
	}
}

func (a *Acceptor) askUpdate(s *subscription) {
	code := byte('W')
	switch {
	case s.topic != ofPrices:
		code = byte(s.topic)
	case s.incremental && s.sent.known && !s.revised:
		code = 'X'
	}
	a.askMarketData(a.sessionMessage(code, 0), s)
}

// endSlowRequest ends all subscriptions of a request with a MarketDataRequestReject. Only such a
// reject names an instrument in its command.
func (a *Acceptor) endSlowRequest(s *subscription) {
	const insufficientBandwidth = '2'
	c := a.sessionMessage(codeMarketDataReject, 0)
	c.Reason = insufficientBandwidth
	setSubscribed(c, s.instrument)
	setText(c, []byte(s.id))
	a.unsubscribe(s.id, ofPrices)
}

// look reads the market as the subscription sees it.
func (a *Acceptor) look(s *subscription) (now marketState) {
	view := a.cfg.Market
	if s.topic != ofPrices {
		now.day = a.tradingDay(s.instrument)
		now.removed = s.topic == ofSecurity && a.present(s.instrument).Removed
		return now
	}
	for side, kind := range [2]entryKinds{bids, offers} {
		if s.kinds&kind != 0 {
			now.sides[side] = view.Depth(s.instrument, book.Side(side), s.levels, nil)
		}
	}
	if s.kinds&trades != 0 {
		a.lookAtTrades(s, &now)
	}
	if s.kinds&ofCall != 0 {
		day := a.tradingDay(s.instrument)
		now.call = callEntries(&day, s.kinds)
	}
	return now
}

func (a *Acceptor) lookAtTrades(s *subscription, now *marketState) {
	view, hasAll := a.cfg.Market.(TradeView)
	switch {
	case !hasAll || s.once:
		now.price, now.qty = a.cfg.Market.Last(s.instrument)
	case !s.sent.known:
		now.price, now.qty, now.cursor = view.FollowTrades(s.instrument)
	default:
		var kept bool
		now.trades, now.cursor, kept = view.Trades(s.instrument, s.sent.cursor, maxTrades)
		now.price, now.qty, now.lost = s.sent.price, s.sent.qty, !kept
		if n := len(now.trades); n > 0 && now.trades[n-1].Cancelled {
			now.price, now.qty = view.Last(s.instrument)
		} else if n > 0 {
			now.price, now.qty = now.trades[n-1].Price, now.trades[n-1].Qty
		}
	}
}

// differs tells whether the market has news since what was sent.
func (now *marketState) differs(sent *marketState) bool {
	if now.day != sent.day || !slices.Equal(now.call, sent.call) || now.price != sent.price || now.qty != sent.qty ||
		now.removed != sent.removed || len(now.trades) > 0 {
		return true
	}
	for side := range now.sides {
		if len(now.sides[side]) != len(sent.sides[side]) {
			return true
		}
		for i, l := range now.sides[side] {
			if !sameLevel(l, sent.sides[side][i]) {
				return true
			}
		}
	}
	return false
}

func sameLevel(a, b book.PriceLevel) bool {
	return a.Price == b.Price && a.Qty == b.Qty && a.Orders == b.Orders
}

// IsMarketData tells whether an event's content is the market at the time it is sent. Deliver then
// calls the MarketView, which may wait.
func IsMarketData(ev *book.Event) bool {
	return ev.Kind == book.SessionMessageSent && (ev.Code == codeMarketSnapshot || ev.Code == codeMarketIncrement || topicOf(ev) != ofPrices)
}

// topicOf is the topic of market data.
func topicOf(ev *book.Event) topic {
	if of := topic(ev.Code); of == ofSecurity || of == ofTradingSession {
		return of
	}
	return ofPrices
}

// sendMarketData writes market data under the event's number. If nobody follows it any more, the
// number is filled over.
func (a *Acceptor) sendMarketData(now int64, ev *book.Event) {
	id := string(eventText(ev))
	for i, s := range a.market.subscriptions {
		if s.id != id || s.instrument != subscribed(ev) || s.topic != topicOf(ev) {
			continue
		}
		state := a.look(s)
		if view, ok := a.cfg.Market.(RevisionView); ok && ev.Code == codeMarketSnapshot && s.kinds&trades != 0 && state.qty == 0 {
			state.earlier.price, state.earlier.qty = view.EarlierTrade(s.instrument)
		}
		a.out = a.encodeMarketData(ev, s, &state, a.context(now, false))
		s.sent, s.under, s.revised = state, false, false
		s.sent.known, s.sent.trades = true, nil
		if len(state.trades) == maxTrades && a.state == stateActive {
			a.askUpdate(s) // more may wait, and they come faster than Ticks
		}
		if s.once {
			a.market.subscriptions = append(a.market.subscriptions[:i], a.market.subscriptions[i+1:]...)
		}
		return
	}
	a.out = encodeGapFill(a.out, ev.OutSeq, ev.OutSeq+1, a.context(now, false))
}
