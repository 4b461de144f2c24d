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
	// Fee is that of the owner's own report.
	Fee int64
}

// TradeLogAfter returns the last match number before the log began; false: the rules have no log.
func (m *Market) TradeLogAfter() (match uint64, logs bool) {
	return m.capture.after, m.rules.hasTradeLog()
}

func (m *Market) tradeLog() logExtent {
	s := &m.venue.trades
	return logExtent{day: m.counters.trades - s.Count(), last: s.Count() + uint64(len(s.Cancels))}
}

// WithTradeLog takes the events of the command that was applied last, and appends a TradeLogged for
// each trade and trade cancel among them.
func (m *Market) WithTradeLog(events []Event) []Event {
	own, log := len(events), m.tradeLog()
	if log.last == 0 {
		return events
	}
	last := log.last - m.parts.tradesAfter
	for t := range TradesIn(events) {
		events = append(events, Event{})
		events[len(events)-1].setLogged(t, log.day)
	}
	for i := len(events) - 1; i >= own; i, last = i-1, last-1 {
		events[i].OutSeq = last
	}
	return events
}
