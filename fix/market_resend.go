package fix

import "exchange/book"

// A resend replaces market data with a GapFill. The client may then never process those messages:
// a FIX engine queues what arrives above a gap, and drops it when a GapFill passes over it. This
// can happen when an application subscribes right after a Logon that has revealed a gap. So a
// subscription must not build on the replaced messages. It sends its whole state again. If the
// messages may have had trades, which no snapshot can make up for, it ends with a reject.

// afterGapFill is the flag of a MarketDataRequestReject that ends a subscription because a GapFill
// may have replaced messages with trades.
const afterGapFill = book.OneSide

// marketTrail has the sequence numbers that a subscription has used, and what a resend replaced.
type marketTrail struct {
	// The fields first and last are the sequence numbers of the first and the newest message, and
	// lastTrades is that of the newest message with trades. Each is 0 if there is no such message.
	first, last, lastTrades uint64
	// The field missed is set if a resend may have replaced a message of the subscription, until
	// its next message is sent. The field missedTrades is set if such a message may have had
	// trades, so that the subscription must end.
	missed, missedTrades bool
}

// add records a message that is being sent.
func (t *marketTrail) add(seq uint64, hasTrades bool) {
	if t.first == 0 {
		t.first = seq
	}
	if hasTrades {
		t.lastTrades = seq
	}
	t.last, t.missed = seq, false
}

// noteResend marks the subscriptions that may have messages in the range of a resend.
func (m *marketData) noteResend(from, to uint64) {
	for _, s := range m.subscriptions {
		if t := &s.trail; t.first <= to && t.last >= from {
			t.missed = true
			t.missedTrades = t.missedTrades || t.lastTrades >= from
		}
	}
}

// noteReset forgets the sequence numbers from before a reset, which no resend can reach.
func (m *marketData) noteReset() {
	for _, s := range m.subscriptions {
		s.trail.first, s.trail.last, s.trail.lastTrades = 0, 0, 0
	}
}

// startOver turns the event of an incremental refresh into that of a snapshot. It leaves new trades
// for the next incremental refresh, because a snapshot has neither match numbers nor trade cancels.
func (s *subscription) startOver(ev *book.Event, state *marketState) *book.Event {
	if ev.Code != codeMarketIncrement {
		return ev
	}
	state.trades, state.cursor = nil, s.sent.cursor
	state.price, state.qty = s.sent.price, s.sent.qty
	snapshot := *ev
	snapshot.Code = codeMarketSnapshot
	return &snapshot
}
