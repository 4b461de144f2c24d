package book

// The market keeps only the newest trades. So each replica also keeps a log of the whole day's
// trades and trade cancels among its reports, as if it were a session. Trade capture reads it.

// TradeLog is the Session of the log's events, of Kind TradeLogged. Their OutSeq begins at 1 with
// each day's first trade.
const TradeLog uint16 = 1<<16 - 1

// TradeReport is one side of a trade, or of its cancel.
type TradeReport struct {
	// Corrects is the match number of the trade that a Correction replaces.
	Match, Corrects uint64
	// Index, Time, Session and OutSeq are those of the owner's own report.
	Index, OutSeq uint64
	Time          int64
	Session       uint16
	Instrument    uint16
	Price, Qty    int64 // ticks and lots
	// Code and Resting are those of the Filled, or with Cancel those of the TradeCancelled.
	Code            byte
	Cancel, Resting bool
	Side            Side
	OrderID         uint64
	ClientID        ClientID
	Details         uint32
}

// TradeLogAfter is the last match number before the log began; false: the rules have no log.
func (m *Market) TradeLogAfter() (match uint64, logs bool) {
	return m.venue.capture.after, m.day.behaviour >= VenueBehaviour
}

// tradeDay names the day of the log by the count of trades before it. A day without a trade has
// the name of the next one, and no log.
func (m *Market) tradeDay() uint64 { return m.counters.trades - m.venue.trades.Count() }

// loggedTrades is the OutSeq of the day's last TradeLogged.
func (m *Market) loggedTrades() uint64 {
	return m.venue.trades.Count() + uint64(len(m.venue.trades.Cancels))
}

// WithTradeLog takes the events of the command that was applied last, and appends a TradeLogged for
// each trade and trade cancel among them.
func (m *Market) WithTradeLog(events []Event) []Event {
	own, day, last := len(events), m.tradeDay(), m.loggedTrades()
	if last == 0 {
		return events
	}
	last -= m.parts.tradesAfter
	for t := range TradesIn(events) {
		events = append(events, Event{})
		events[len(events)-1].setLogged(t, day)
	}
	for i := len(events) - 1; i >= own; i, last = i-1, last-1 {
		events[i].OutSeq = last
	}
	return events
}
