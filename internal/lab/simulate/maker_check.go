package simulate

import (
	"cmp"
	"slices"
	"time"

	"exchange/book"
)

// makerRules follow the makers by the commands and events alone. This file has the rules for all
// their orders: what ends them, when the protection trips, and what they hold of their funds.
type makerRules struct {
	listed bool
	// first is the number of the first instrument. The others follow it.
	first  uint16
	states [3]quotedState
	// waiting has the makers' orders that were sequenced and have no answer yet, and orders the
	// open ones, quotes included.
	waiting map[book.ClientID]*makerOrder
	orders  map[uint64]*makerOrder
	// incoming is the incoming side of the command's last trade.
	incoming book.Event
	// balances are the second maker's, by currency, in 1/10,000.
	balances map[string]int64
	// time is that of the last command. outageAfter is the proposal number of a leader that has
	// died at the beginning of an outage, until its successor has had a command.
	time        int64
	outageAfter uint64
	others      []book.Event
	quoteRules
}

// quotedState is the state of an instrument.
type quotedState struct {
	phase  book.TradingPhase
	halted bool
	// uncrossing: an auction has fixed its fills, and has not made them all.
	uncrossing bool
}

func (s quotedState) isStopped() bool { return s.halted || s.phase != book.PhaseContinuous }

// protectedSession is the state of a maker's protection.
type protectedSession struct {
	book.ProtectionLimits
	session               uint16
	windowEnd, qty, value int64
	// reached: the count is at a limit, so the trip is due when the incoming order is done.
	reached     bool
	frozenUntil int64
}

type makerOrder struct {
	of          *maker
	id          string
	at          int // in quotedSymbols
	side        book.Side
	price, open int64
	isQuote     bool
	// ended says what has ended the order; empty: nothing has. allocated: an auction was under way
	// then, and may still fill the order.
	ended     string
	allocated bool
}

// protectedLot is one lot in the units of book.ProtectionLimits.MaxQty.
const protectedLot = 100_000_000

var fundedCurrencies = []string{"USD", "QA", "QB", "QC"}

func depositOf(currency string) int64 {
	if currency == "USD" {
		return int64(len(quotedSymbols)) * fundedLots * quotedPrice * priceTick
	}
	return fundedLots * whole
}

func newMakerRules() makerRules {
	r := makerRules{waiting: map[book.ClientID]*makerOrder{}, orders: map[uint64]*makerOrder{}, balances: map[string]int64{}}
	r.messages = map[string]*quoteMessage{}
	for _, currency := range fundedCurrencies {
		r.balances[currency] = depositOf(currency)
	}
	for at := range r.states {
		r.states[at].phase = book.PhaseContinuous
	}
	return r
}

// follow checks a command's events, as far as they concern the instruments and their clients. It
// gives the other events, valid until the next call.
func (k *makers) follow(m *book.Market, c *book.Command, events []book.Event) []book.Event {
	if k == nil {
		return events
	}
	w := k.w
	k.first, _ = m.InstrumentBySymbol(quotedSymbols[0])
	for _, of := range k.both {
		of.session, _ = m.SessionByName(of.name + ">" + venue)
	}
	k.listed = m.Protection(k.both[1].session).Window != 0
	k.followTime(m.Time())
	k.followCommand(m, c, events)
	k.others, k.incoming = k.others[:0], book.Event{}
	for i := range events {
		e := &events[i]
		if e.Kind == book.Filled && e.Resting && e.Code == 0 && int(e.Instrument) > len(w.plan.symbols) {
			k.followTrade(e, &events[i+1])
		}
		k.followEnds(m, c, e)
		if of := k.makerOf(e.Session); of != nil {
			k.followEvent(of, e)
		} else if int(e.Session) <= len(w.clients) && int(e.Instrument) <= len(w.plan.symbols) {
			k.others = append(k.others, *e)
		}
	}
	k.trip()
	if k.listed {
		k.afterCommand(m)
	}
	return k.others
}

func (k *makers) makerOf(session uint16) *maker {
	if at := slices.IndexFunc(k.both[:], func(m *maker) bool { return m.session == session }); at >= 0 && session != 0 {
		return k.both[at]
	}
	return nil
}

// followTime ends the quotes at the first command after an outage. If the new leader's clock hides
// the outage from the market's time, the quotes may stay.
func (k *makers) followTime(now int64) {
	if k.outageAfter != 0 && k.w.newestNumber > k.outageAfter && now > k.time {
		if now-k.time > int64(outageLength-time.Second) {
			k.endQuotes("an outage", func(*makerOrder) bool { return true })
		}
		k.outageAfter = 0
	}
	k.time = now
}

// followCommand takes what a command asks for, before its events.
func (k *makers) followCommand(m *book.Market, c *book.Command, events []book.Event) {
	if c.Kind == book.Tick && c.Code == book.EndQuotes().Code {
		k.endQuotes("an outage", func(*makerOrder) bool { return true })
	}
	switch of := k.makerOf(c.Session); {
	case of == nil:
	case c.Kind == book.Disconnect && c.Epoch == m.Session(c.Session).Epoch:
		k.endQuotes("a disconnect", of.owns)
	case !wasTaken(m, c, events):
	case c.Kind == book.Enter:
		k.waiting[c.ClientID] = &makerOrder{of: of}
	case c.Kind == book.ResetProtection && c.InSeq == m.Session(c.Session).NextIn:
		if k.isFrozen(of) {
			k.w.came[freezesReset]++
		}
		of.windowEnd, of.frozenUntil = 0, 0
	case c.Kind == book.QuoteEntry:
		k.followEntry(of, c)
	case c.Kind == book.MassQuote:
		k.beginMessage(of, c)
	}
}

func (m *maker) owns(o *makerOrder) bool { return o.of == m }

func (k *makers) isFrozen(m *maker) bool { return k.time < m.frozenUntil }

// end notes that some orders must not trade any more, and returns how many are new among them.
func (k *makers) end(why string, means func(*makerOrder) bool) (n int) {
	for _, o := range k.orders {
		if o.ended == "" && means(o) {
			o.ended, o.allocated = why, k.states[o.at].uncrossing
			n++
		}
	}
	return n
}

// followTrade is called before the fills of a trade in continuous trading.
func (k *makers) followTrade(resting, incoming *book.Event) {
	if incoming.OrderID != k.incoming.OrderID {
		k.trip()
	}
	k.incoming = *incoming
	if resting.Session == incoming.Session && incoming.Conditions&book.Quoted != 0 {
		k.w.violated("command %d: quote %d trades with an order of its own maker", incoming.Index, incoming.OrderID)
	}
	if k.w.plan.days != nil && min(resting.Time, k.w.slowestClock()) >= k.w.due() {
		k.w.violated("command %d: order %d trades after the end of the day was due", resting.Index, resting.OrderID)
	}
}

// trip freezes the makers that have reached a limit. The incoming order, or its piece, is done.
func (k *makers) trip() {
	for _, m := range k.both {
		if !m.reached {
			continue
		}
		m.reached, m.windowEnd, m.frozenUntil = false, 0, never
		if m.Freeze != 0 {
			m.frozenUntil = k.time + m.Freeze
		}
		k.w.came[protectionTrips]++
		k.end(tripped, m.owns)
		for _, o := range k.waiting {
			if o.of == m {
				o.ended = tripped
			}
		}
	}
}

const tripped = "a trip of its protection"

// followEvent takes an event of a maker's session.
func (k *makers) followEvent(of *maker, e *book.Event) {
	enters := e.Kind == book.Accepted || e.Kind == book.Replaced || e.Kind == book.Reduced
	isQuote := e.Conditions&book.Quoted != 0
	// The protection trips only after both sides of an entry.
	if enters && !(isQuote && e.ClientID == k.incoming.ClientID) || e.Reason == book.ProtectionTripped {
		k.trip()
	}
	switch o := k.orders[e.OrderID]; {
	case enters:
		k.enter(of, e, isQuote)
	case e.Kind == book.Rejected:
		k.checkReject(of, e)
	case e.Kind == book.QuoteAnswered:
		k.followAnswer(of, e)
	case e.Kind != book.Filled && e.Kind != book.Cancelled:
	case o == nil:
		k.w.violated("command %d: order %d is %v after its end", e.Index, e.OrderID, e.Kind)
	case e.Kind == book.Filled:
		k.fill(o, e)
	default:
		if o.ended == "" && (e.Reason == book.ProtectionTripped || o.isQuote && !k.mayCancelQuote(o, e)) {
			k.w.violated("command %d: order %d (%s) is cancelled without a cause: %v", e.Index, e.OrderID, o.id, e.Reason)
		}
		k.forget(o, e.OrderID)
	}
}

// enter takes a new order or a changed quote.
func (k *makers) enter(of *maker, e *book.Event, isQuote bool) {
	o := cmp.Or(k.orders[e.OrderID], k.waiting[e.ClientID], &makerOrder{of: of})
	delete(k.waiting, e.ClientID)
	o.id, o.at, o.side, o.isQuote = e.ClientID.Text(), int(e.Instrument-k.first), e.Side, isQuote
	o.price, o.open = e.Price, e.Leaves
	k.orders[e.OrderID] = o
	// The trip accepts an order that waits for its turn, in order to cancel it.
	if k.isFrozen(of) && (o.ended == "" || isQuote) {
		k.w.violated("command %d: order %d (%s) is %v while its session is frozen", e.Index, e.OrderID, o.id, e.Kind)
	}
	if isQuote {
		k.enterQuote(o, e)
	}
}

func (k *makers) forget(o *makerOrder, id uint64) {
	delete(k.orders, id)
	if o.isQuote {
		*k.placeOf(o) = nil
	}
}

// checkReject: the protection and the funds reject only what they must.
func (k *makers) checkReject(of *maker, e *book.Event) {
	waited := k.waiting[e.ClientID]
	delete(k.waiting, e.ClientID)
	switch e.Reason {
	case book.ProtectionTripped:
		k.w.came[frozenRequests]++
		if !k.isFrozen(of) && (waited == nil || waited.ended == "") {
			k.w.violated("command %d: %s is not frozen, and its order is rejected", e.Index, of.name)
		}
	case book.InsufficientFunds:
		k.w.came[uncoveredQuotes]++
		currency, amount := costOf(int(e.Instrument-k.first), e.Side, e.Price, e.Qty)
		if left := k.balances[currency] - k.held(currency); of != k.both[1] || amount <= left {
			k.w.violated("command %d: %s needs %d of %d %s, and is refused", e.Index, of.name, amount, left, currency)
		}
	}
}

// fill checks that an order may trade, and counts the fill.
func (k *makers) fill(o *makerOrder, e *book.Event) {
	m, inAuction := o.of, e.Code != 0
	if o.ended != "" && !(inAuction && o.allocated) {
		k.w.violated("command %d: order %d (%s) trades after %s", e.Index, e.OrderID, o.id, o.ended)
	}
	if o.open -= e.LastQty; o.open != e.Leaves || (e.LastPrice-o.price)*(1-2*int64(o.side)) > 0 {
		k.w.violated("command %d: order %d trades %d at %d, beyond its terms: %+v", e.Index, e.OrderID, e.LastQty, e.LastPrice, *o)
	}
	if o.open == 0 {
		k.forget(o, e.OrderID)
	}
	if m == k.both[1] {
		paid, price := costOf(o.at, o.side, e.LastPrice, e.LastQty)
		got, amount := costOf(o.at, 1-o.side, e.LastPrice, e.LastQty)
		k.balances[paid] -= price
		k.balances[got] += amount
	}
	if inAuction {
		k.w.came[makersInAuctions]++
		return
	}
	if e.Time >= m.windowEnd {
		m.windowEnd, m.qty, m.value = e.Time+m.Window, 0, 0
	}
	m.qty, m.value = m.qty+e.LastQty*protectedLot, m.value+e.LastQty*e.LastPrice*priceTick
	m.reached = m.MaxQty != 0 && m.qty >= m.MaxQty || m.MaxValue != 0 && m.value >= m.MaxValue
}

// costOf returns what one side of a trade pays.
func costOf(at int, side book.Side, ticks, lots int64) (currency string, amount int64) {
	return currenciesOf(quotedSymbols[at])[side], [2]int64{book.Buy: ticks * priceTick, book.Sell: whole}[side] * lots
}

// held returns what the second maker's open orders hold of a currency.
func (k *makers) held(currency string) (sum int64) {
	for _, o := range k.orders {
		if paid, amount := costOf(o.at, o.side, o.price, o.open); o.of == k.both[1] && paid == currency {
			sum += amount
		}
	}
	return sum
}

// afterCommand compares the market's freezes and funds with the rules'. An order that has ended may
// stay open only while the market has unfinished work.
func (k *makers) afterCommand(m *book.Market) {
	w := k.w
	for at := range k.states {
		k.states[at].uncrossing = m.PhaseStatus(k.first + uint16(at)).Uncrossing
	}
	k.endMessage(m)
	for _, of := range k.both {
		if is := m.Protection(of.session); is.Frozen != k.isFrozen(of) {
			w.violated("command %d: the protection of %s is %+v, and should be %+v", m.Index(), of.name, is, of.protectedSession)
		}
	}
	for _, b := range m.Balances(m.Session(k.both[1].session).Participant) {
		if held := k.held(b.Currency); unitsOf(b.Total) != k.balances[b.Currency] || unitsOf(b.Hold) != held || b.Available().IsNegative() {
			w.violated("command %d: the maker has %v; its reports give %d, and %d held", m.Index(), b, k.balances[b.Currency], held)
		}
	}
	if m.Unfinished() != 0 {
		return
	}
	left := uint64(0)
	for id, o := range k.orders {
		if o.ended != "" {
			left = max(left, id)
		}
	}
	if o := k.orders[left]; o != nil {
		w.violated("command %d: order %d (%s) stays open after %s", m.Index(), left, o.id, o.ended)
	}
}
