package book

import (
	"slices"

	"exchange/book/internal/state"
)

// Trade capture sends a FIX session its trades from the trade log (trade_log.go). The session's
// gateway reads the log. Each message passes through the market, which assigns its sequence number:
//
//  1. The command CaptureBegins carries the client's request. The market adds the current length of
//     the log, and returns the request to the gateway in an event without a sequence number.
//  2. The gateway counts the selected trades, and answers the client with CaptureAnswers.
//  3. The gateway sends the trades with CaptureReports, a few at a time. With CaptureAdvances it
//     records that it has skipped entries of the log.
//  4. The market stores the progress of each request. After a later Logon, at any gateway, it
//     returns the requests as in step 1. So no report is left out or sent twice.
//
// The events have the Kind SessionMessageSent, and the Code of their command.

// These constants are the Codes of the command CaptureTrades.
const (
	CaptureBegins   byte = 'D'
	CaptureAnswers  byte = 'Q'
	CaptureReports  byte = 'E'
	CaptureAdvances byte = 'P'
)

// MaxTradeRequests is how many trade capture requests a session may have in progress. Only one of
// them may be a subscription.
const MaxTradeRequests = 8

// TradeRequest is a FIX trade capture request with its progress. Progress is measured in log
// positions: a position is twice the OutSeq of a TradeLogged event, plus the Side. The market's
// snapshots store this struct in its memory layout.
type TradeRequest struct {
	ID ClientID
	// From and To select the trades by time, in ns since the Unix epoch. To is exclusive.
	From, To int64
	// Day identifies the day's trade log that is being read, and Next is the first unread position
	// in it. End is the position at which that log ended when the request began. Once the gateway
	// has counted the reports that the request selects, it lowers End to just after the last one,
	// if there is one. End becomes 0 when the request moves on to another day's log.
	Day, Next, End uint64
	// Total is the number of selected reports before End. It is negative until the gateway has
	// counted them.
	Total int64
	// Instrument selects one instrument, by its current number or an earlier one. 0 selects all
	// instruments.
	Instrument uint16
	Options    TradeOptions
	// Type, Result and ResultTag are values that the gateway stores here for its answer. The market
	// does not interpret them.
	Type, Result uint8
	ResultTag    uint16
}

// TradeOptions is a bit set of the options of a TradeRequest.
type TradeOptions uint16

const (
	WithoutBuys TradeOptions = 1 << iota
	WithoutSells
	// Subscribes asks for future trades too, after the existing trades.
	Subscribes
	// RequestEnds ends the request with this ID, so that nothing more is sent for it.
	RequestEnds
	// BeforeLog means that the start time in the client's request would select trades or trade
	// cancels of an earlier day, which the trade log does not have. The market sets it when it
	// raises From to the start of the current day, and the gateway then rejects the request.
	BeforeLog
)

// FirstPosition is the position of a day's first trade in the trade log.
const FirstPosition = 2

// Replaces reports whether r replaces another request of the same session. It does so if both have
// the same ID, or if r is a new subscription and the other request is a subscription too.
func (r *TradeRequest) Replaces(other *TradeRequest) bool {
	return r.ID == other.ID || r.Options&other.Options&Subscribes != 0 && r.Options&RequestEnds == 0
}

// Done reports whether the request has nothing left to send.
func (r *TradeRequest) Done() bool {
	return r.Options&RequestEnds != 0 || r.Options&Subscribes == 0 && r.Total >= 0 && r.Next >= r.End
}

// capture holds the FIX trade capture requests that are in progress.
type capture struct {
	after    uint64                    // the last match number from before the cluster kept a trade log
	requests map[uint16][]TradeRequest // by session; no list is empty
	horizon  logHorizon
}

func newCapture() capture { return capture{requests: map[uint16][]TradeRequest{}} }

// logExtent identifies a day's trade log and gives its length. The field day identifies the log by
// the count of all trades before that day. A day without trades has no log, and shares that count
// with the next day. The field last is the number of entries, which is the OutSeq of the log's last
// TradeLogged event.
type logExtent struct{ day, last uint64 }

// end returns the position after the log's last report.
func (l logExtent) end() uint64 { return FirstPosition + 2*l.last }

// begin positions a new request at the start of the trade log, and limits it to the trades of the
// current day.
func (r *TradeRequest) begin(log logExtent, dayBegan int64) {
	r.Day, r.Next, r.End, r.Total = log.day, FirstPosition, log.end(), -1
	r.From = max(r.From, dayBegan)
}

// keep removes the session's requests that r replaces. It then stores r, unless r is done or the
// session has too many requests.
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

// advance moves a request past the report at the given position in the trade log. If the report's
// trade existed when the request began, advance returns the request's Total, and whether this is
// the last such report. For a later trade or an unknown request, it returns 0 and false.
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

// resume returns a session's unfinished requests after a Logon. If the Logon resets the sequence
// numbers, resume drops the requests instead.
func (k *capture) resume(session uint16, resets bool) []TradeRequest {
	if resets {
		k.forget(session)
	}
	return k.requests[session]
}

func (k *capture) forget(session uint16) { delete(k.requests, session) }

// endDay moves each subscription that has read the whole trade log to the start of the next day's
// log.
func (k *capture) endDay(log logExtent, nextDay uint64) {
	for _, list := range k.requests { // the map's order does not matter, since the requests are independent
		for i := range list {
			if r := &list[i]; r.Total >= 0 && r.Day == log.day && r.Next >= log.end() {
				r.Day, r.Next, r.End = nextDay, FirstPosition, 0
			}
		}
	}
}

// section returns the snapshot section of trade capture, which is also part of the state hash.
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
