package book

import (
	"slices"

	"exchange/book/internal/state"
)

// Trade capture sends a FIX session the trades of the log (trade_log.go). The session's gateway
// reads the log, and each message passes through the market for its sequence number:
//
//  1. CaptureBegins consumes the client's request. The market adds how long the log is, and gives
//     the request back in an event without a number.
//  2. The gateway counts the selected trades, and answers with CaptureAnswers.
//  3. It sends them with CaptureReports, a few at a time. CaptureAdvances notes what it skipped.
//  4. The market keeps how far each request has come. A later Logon, at any gateway, gets the
//     requests back as in step 1, so no report is left out or sent twice.
//
// The events are of Kind SessionMessageSent, with the Code of their command.

// The Codes of CaptureTrades.
const (
	CaptureBegins   byte = 'D'
	CaptureAnswers  byte = 'Q'
	CaptureReports  byte = 'E'
	CaptureAdvances byte = 'P'
)

// MaxTradeRequests is how many requests of a session may be under way. One of them may subscribe.
const MaxTradeRequests = 8

// TradeRequest is a request for trades, and how far it has come. A position in the log is twice
// the OutSeq of a TradeLogged, plus the Side. Snapshots have a request as it lies in memory.
type TradeRequest struct {
	ID ClientID
	// From and To bound the trades' times, To not included. They are ns since the Unix epoch.
	From, To int64
	// Next is the first position of the log of Day that is still to be read. The snapshot ends
	// before End.
	Day, Next, End uint64
	// Total is how many reports the snapshot has; negative: they are not counted yet.
	Total int64
	// Instrument is any number of the instrument that is asked for; 0: all are.
	Instrument uint16
	Options    TradeOptions
	// Type, Result and ResultTag are the gateway's, for its answer.
	Type, Result uint8
	ResultTag    uint16
}

// TradeOptions are the bits of a TradeRequest.
type TradeOptions uint16

const (
	WithoutBuys TradeOptions = 1 << iota
	WithoutSells
	// Subscribes: later trades follow the snapshot.
	Subscribes
	// RequestEnds: nothing more is sent for the ID.
	RequestEnds
)

// FirstPosition is that of a day's first trade.
const FirstPosition = 2

// Replaces tells whether a request takes the place of another one of its session.
func (r *TradeRequest) Replaces(other *TradeRequest) bool {
	return r.ID == other.ID || r.Options&other.Options&Subscribes != 0 && r.Options&RequestEnds == 0
}

// Done tells whether nothing is left to send.
func (r *TradeRequest) Done() bool {
	return r.Options&RequestEnds != 0 || r.Options&Subscribes == 0 && r.Total >= 0 && r.Next >= r.End
}

// capture is the state of trade capture.
type capture struct {
	after    uint64                    // see TradeLogAfter
	requests map[uint16][]TradeRequest // by session; no list is empty
}

// noteTradeReport moves a request behind its report.
func (m *Market) noteTradeReport(e *Event) {
	c := m.cmd
	if t, _, _ := e.TradeReport(); t.Details != 0 {
		m.streams[c.Session].oldestDetails = min(m.streams[c.Session].oldestDetails, t.Details)
	}
	for _, r := range m.venue.capture.requests[c.Session] {
		if r.ID != c.ClientID {
			continue
		}
		if r.Next = c.reportPosition() + 1; r.Next <= r.End {
			e.setSnapshotPlace(r.Total, r.Next == r.End)
		}
		m.keepRequest(c.Session, r)
		return
	}
}

// keepRequest puts a request in the place of those that it replaces, unless it is done.
func (m *Market) keepRequest(session uint16, r TradeRequest) {
	k := &m.venue.capture
	list := slices.DeleteFunc(k.requests[session], func(other TradeRequest) bool { return r.Replaces(&other) })
	if !r.Done() && len(list) < MaxTradeRequests {
		list = append(list, r)
	}
	if k.requests[session] = list; len(list) == 0 {
		delete(k.requests, session)
	}
}

// resumeCapture returns the requests of a session whose Logon is accepted. A Logon that resets the
// sequence numbers ends them.
func (m *Market) resumeCapture(session uint16, flags uint8) []TradeRequest {
	k := &m.venue.capture
	if flags&ResetNumbers != 0 {
		delete(k.requests, session)
	}
	return k.requests[session]
}

// endCaptureDay takes the subscriptions that have read the whole log into the next day.
func (m *Market) endCaptureDay() {
	for _, list := range m.venue.capture.requests { // in any order: each changes only itself
		for i := range list {
			if r := &list[i]; r.Total >= 0 && r.Day == m.tradeDay() && r.Next >= FirstPosition+2*m.loggedTrades() {
				r.Day, r.Next, r.End = m.counters.trades, FirstPosition, 0
			}
		}
	}
}

func (k *capture) empty() bool { return k.after == 0 && len(k.requests) == 0 }

// codeCapture is the section of trade capture.
func (m *Market) codeCapture(c *state.Codec) {
	k := &m.venue.capture
	c.Values(&k.after)
	for session := range state.Each[uint16](c, m.NumSessions(), m.NumSessions(), "sessions with trade requests") {
		list := k.requests[uint16(session)]
		for i := range state.Each[uint8](c, len(list), MaxTradeRequests, "trade requests") {
			state.Value(c, state.Element(c, &list, i-1))
		}
		if c.Reading && len(list) > 0 {
			k.requests[uint16(session)] = list
		}
	}
}
