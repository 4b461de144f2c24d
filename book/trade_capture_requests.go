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
	// BeforeLog: From was so early that trades of an earlier day may be asked for. It is now the
	// beginning of the day.
	BeforeLog
)

// FirstPosition is that of a day's first trade.
const FirstPosition = 2

// Replaces reports whether a request takes the place of another one of its session.
func (r *TradeRequest) Replaces(other *TradeRequest) bool {
	return r.ID == other.ID || r.Options&other.Options&Subscribes != 0 && r.Options&RequestEnds == 0
}

// Done reports whether nothing is left to send.
func (r *TradeRequest) Done() bool {
	return r.Options&RequestEnds != 0 || r.Options&Subscribes == 0 && r.Total >= 0 && r.Next >= r.End
}

// capture keeps the requests for trades that are under way.
type capture struct {
	after    uint64                    // see TradeLogAfter
	requests map[uint16][]TradeRequest // by session; no list is empty
	horizon  logHorizon
}

func newCapture() capture { return capture{requests: map[uint16][]TradeRequest{}} }

// logExtent is the day of the trade log, and the OutSeq of its last TradeLogged. The day is named
// by the count of trades before it. A day without a trade has the name of the next one, and no log.
type logExtent struct{ day, last uint64 }

// end returns the position after the log's last report.
func (l logExtent) end() uint64 { return FirstPosition + 2*l.last }

// begin sets a new request to the start of the log, and to the trades since the day began.
func (r *TradeRequest) begin(log logExtent, dayBegan int64) {
	r.Day, r.Next, r.End, r.Total = log.day, FirstPosition, log.end(), -1
	r.From = max(r.From, dayBegan)
}

// keep puts a request in the place of those that it replaces, unless it is done.
func (k *capture) keep(session uint16, r TradeRequest) {
	list := slices.DeleteFunc(k.requests[session], func(other TradeRequest) bool { return r.Replaces(&other) })
	if !r.Done() && len(list) < MaxTradeRequests {
		list = append(list, r)
	}
	k.requests[session] = list
	if len(list) == 0 {
		k.forget(session)
	}
}

// advance moves a request past the report of a position. It returns the size of the snapshot, and
// whether the report is its last one; 0: the report is an update.
func (k *capture) advance(session uint16, id *ClientID, position uint64) (total int64, last bool) {
	for _, r := range k.requests[session] {
		if r.ID != *id {
			continue
		}
		r.Next = position + 1
		if r.Next <= r.End {
			total, last = r.Total, r.Next == r.End
		}
		k.keep(session, r)
		break
	}
	return total, last
}

// resume returns the requests of a session whose Logon is accepted. A Logon that resets the
// sequence numbers ends them.
func (k *capture) resume(session uint16, resets bool) []TradeRequest {
	if resets {
		k.forget(session)
	}
	return k.requests[session]
}

func (k *capture) forget(session uint16) { delete(k.requests, session) }

// endDay takes the subscriptions that have read the whole log into the next day.
func (k *capture) endDay(log logExtent, nextDay uint64) {
	for _, list := range k.requests { // in any order: each changes only itself
		for i := range list {
			if r := &list[i]; r.Total >= 0 && r.Day == log.day && r.Next >= log.end() {
				r.Day, r.Next, r.End = nextDay, FirstPosition, 0
			}
		}
	}
}

// section returns the section of trade capture, which is also hashed.
func (k *capture) section(sessions int) state.Section {
	return state.Section{Name: "capture", Empty: k.after == 0 && len(k.requests) == 0,
		Code: func(c *state.Codec) { k.code(c, sessions) }}
}

func (k *capture) code(c *state.Codec, sessions int) {
	c.Values(&k.after)
	for session := range state.Each[uint16](c, sessions, sessions, "sessions with trade requests") {
		list := k.requests[uint16(session)]
		for i := range state.Each[uint8](c, len(list), MaxTradeRequests, "trade requests") {
			state.Value(c, state.Element(c, &list, i-1))
		}
		if c.Reading && len(list) > 0 {
			k.requests[uint16(session)] = list
		}
	}
}
