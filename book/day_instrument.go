package book

import (
	"exchange/book/internal/auction"
	"exchange/book/internal/refdata"
	"exchange/book/internal/risk"
	"exchange/book/internal/state"
	"exchange/book/internal/trades"
)

// venue is what VenueBehaviour adds to the state: phases (day_phase.go), calendars (day_calendar.go),
// auctions (auction_call.go, auction_uncross.go), corridors (match_price_band.go), limits (order_limits.go) and the day's trades
// (trade_cancel.go).
type venue struct {
	// of is by instrument. The revisions of an instrument share one element.
	of        []*tradingDay
	calendars []Calendar // by name
	// working are the instruments whose step is not noStep. The first one gets the next piece.
	working []uint16
	swept   sweptSessions
	trades  trades.Store
	prints  []crossPrint // of the day's auctions, the oldest first
	// breached is the value of the limit that has refused the command.
	breached int64
	// curves is memory for the price of an auction.
	curves [2][]auction.Level
}

// tradingDay is an instrument's phase, with its rules and the positions in it.
type tradingDay struct {
	callState
	InstrumentLimits
	calendar   string
	positions  risk.Positions
	backlog    backlog
	fixedTerms fixedTerms
	// deferred is a change of phase that waits for the end of the step, or of the backlog.
	deferred phaseChange
	// frozenFrom is the first order id that came too late for the auction, while the instrument is
	// purging; otherwise 0.
	frozenFrom uint64
	// limited reports whether InstrumentLimits has a value. postOnly, auctionOnly and allOrNone
	// count the open orders of these kinds. All four are derived.
	limited                          bool
	postOnly, auctionOnly, allOrNone int
	// paidWith keeps the currencies of Market.product, by side.
	paidWith [2]string
	fees     feeSchedule
}

// callState is in snapshots as it lies in memory.
type callState struct {
	// point is the time of the calendar's last point that was applied. endsAt is when a call with
	// a timer ends at the earliest; 0: it has none. indicatedAt is when it was indicated last.
	point, endsAt, indicatedAt int64
	// static is the centre of the static corridor, and valuation the price at which the held
	// market orders count as open value. Both are in units, and 0 if there is none.
	static, valuation int64
	// indicated is what the feed knows. fixed is the result of the uncross that is under way, of
	// which left lots are still to be filled.
	indicated, fixed auction.Result
	left             int64
	// next is the phase that follows a call whose end is due.
	phase, next TradingPhase
	step        step
	extended    extensions
	// changed is 1 if the orders have changed since the call was indicated.
	changed uint8
	// spent is 1 for a side whose first order is an iceberg that has no peak left on the feed.
	spent [2]uint8
	// origin says where point comes from.
	origin pointOrigin
}

// pointOrigin says what has set an instrument's point. It is fromCalendar before TurnsBehaviour.
type pointOrigin uint8

const (
	fromCalendar pointOrigin = iota
	fromOperator
	// fromSetTime: the point is the time to which the market went back during an operator's phase.
	fromSetTime
)

// hasPassed reports whether a point of the calendar that is due must not change the phase any more.
func (s *callState) hasPassed(point int64) bool {
	return point == s.point || s.origin == fromSetTime && point < s.point
}

// beginVenue starts to keep trades. Those before cannot be cancelled, and move no position.
func (m *Market) beginVenue() {
	m.capture.after = m.counters.match
	m.venue.trades.NewDay(m.counters.match)
	for number := range m.ref.Instruments {
		d := &m.ref.Instruments[number].Day
		m.venue.of[number].static = m.ref.LastPrice(uint16(number)) // in place of the previous close
		m.venue.trades.Older[number] = trades.Prices{Through: m.counters.match, Open: d.Open, High: d.High, Low: d.Low,
			Last: d.Last, LastQty: d.LastQty}
	}
}

// renewVenue begins a day: positions and traded values are 0, and the last price is the close.
func (m *Market) renewVenue() {
	if !m.rules.renewsInstrumentDays() {
		return
	}
	m.endLogDay()
	m.capture.endDay(m.tradeLog(), m.counters.trades)
	m.venue.prints = nil
	m.venue.trades.NewDay(m.counters.match)
	for number := 1; number < len(m.venue.of); number++ {
		v := m.venue.of[number]
		v.static = m.ref.LastPrice(uint16(number)) // the newest revision comes last
		if v.phase.IsCall() {                      // the new feed has no indication yet
			v.changed, v.indicatedAt, v.indicated = 1, 0, auction.Result{}
		}
		for _, p := range v.positions.Held {
			p.Net = 0
		}
	}
	m.ledger.newDay()
}

// shareRevisions gives the revisions of each restored instrument one tradingDay.
func (ve *venue) shareRevisions(ref *catalog) {
	for number := 1; number < len(ve.of); number++ {
		if next := ref.Entries[number].Next; next != 0 {
			ve.of[next] = ve.of[number]
		}
	}
}

// codeVenue is the section of all but the trades.
func (m *Market) codeVenue(c *state.Codec) {
	t := &m.venue
	for i := range state.Each[uint16](c, len(t.calendars), MaxCalendars, "calendars") {
		state.Element(c, &t.calendars, i-1).code(c)
	}
	for number := 1; number < len(t.of); number++ {
		if m.ref.Entries[number].Revision == 1 {
			t.of[number].code(c, m.NumParticipants())
		}
	}
	m.ledger.codeLimits(c, m.NumParticipants())
	for i := range state.Each[uint16](c, len(t.working), refdata.MaxNumbers, "auctions") {
		number := state.Element(c, &t.working, i-1)
		state.Value(c, number)
		if !m.ref.Has(*number) {
			c.Fail("an auction of instrument %d", *number)
		}
	}
	t.trades.CodeHead(c)
}

func (v *tradingDay) code(c *state.Codec, participants int) {
	ruled := v.callState != callState{} || v.limited || v.calendar != ""
	c.Values(&ruled)
	if ruled {
		state.Value(c, &v.callState)
		state.Value(c, &v.InstrumentLimits)
		c.Values(&v.calendar)
	}
	if v.phase >= tradingPhases || v.next >= tradingPhases || v.step >= steps || !v.InstrumentLimits.valid() {
		c.Fail("the phase or the limits of an instrument")
	}
	if !c.Reading {
		for participant, p := range v.positions.Held {
			state.Count[uint16](c, int(participant))
			state.Value(c, &p.Net)
		}
		state.Count[uint16](c, 0)
		return
	}
	v.limited = v.InstrumentLimits != InstrumentLimits{}
	for participant := state.Count[uint16](c, 0); participant != 0; participant = state.Count[uint16](c, 0) {
		if participant > participants {
			c.Fail("a position of participant %d", participant)
		}
		state.Value(c, &v.positions.Of(uint16(participant)).Net)
	}
}
