package fix

import "exchange/book"

// The market has only one trading session, so the exchange does not interpret TradingSessionID
// (336), and returns it unchanged. A subscription to the session's status works like a market data
// subscription (market_data.go).

// daySession is the TradingSessionID in the answer if the request has none. FIX.5.0SP2 defines this
// value as "Day".
const daySession = "1"

// tradingSessionStatusRequest answers a TradingSessionStatusRequest (g) with a TradingSessionStatus
// (h).
func (a *Acceptor) tradingSessionStatusRequest(in *inbound) {
	m := in.m
	if a.cfg.Market == nil {
		a.unsupported(in)
		return
	}
	if !a.optionalIDs(in, book.ClientIDLen, tagTradSesReqID, tagTradingSessionID) {
		return
	}
	s := &subscription{id: string(m.get(tagTradSesReqID)), topic: ofTradingSession, tradingSession: daySession}
	if m.has(tagTradingSessionID) {
		s.tradingSession = string(m.get(tagTradingSessionID))
	}
	if !a.endsSubscription(in, s) {
		a.subscribeToStatus(in, s, "TradSesReqID is in use")
	}
}

// tradingSessionBody writes the body of a TradingSessionStatus.
func tradingSessionBody(e *encoder, s *subscription, day *TradingDay) {
	const open, closed, preOpen, preClose = 2, 3, 4, 5
	unsolicited, status := byte('N'), uint64(closed)
	if s.sent.known {
		unsolicited = 'Y'
	}
	switch {
	case day.Point == 'O' || day.Point == 'S':
		status = preOpen
	case day.Point != book.StartOfMarketHours || day.Phase == book.PhaseClosed:
	case day.Phase == book.PhaseOpeningCall:
		status = preOpen
	case day.Phase == book.PhaseClosingCall:
		status = preClose
	default:
		status = open
	}
	e.char(tagUnsolicitedIndicator, unsolicited)
	e.text(tagTradSesReqID, s.id)
	e.text(tagTradingSessionID, s.tradingSession)
	e.uint(tagTradSesStatus, status)
}
