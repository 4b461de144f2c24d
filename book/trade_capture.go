package book

// captureTrades executes a CaptureTrades command. trade_capture_requests.go describes the steps of
// trade capture.
func (m *Market) captureTrades() {
	c := m.cmd
	if !m.version.hasTradeCapture() || !m.accept() || !m.sessions.All[c.Session].IsFIX() {
		return
	}
	e := m.event(SessionMessageSent)
	e.repeatCapture(c)
	if c.Code == CaptureReports {
		t, _, _ := e.TradeReport()
		m.delivery.periods[c.Session].noteDetails(t.Details)
		_, at := m.venue.trades.Origin(t.Match)
		e.setTradeTime(at)
		e.setSnapshotPlace(m.capture.advance(c.Session, &c.ClientID, c.reportPosition()))
		m.send(e, c.Session)
		return
	}
	r := e.TradeRequest()
	if c.Code == CaptureAnswers {
		m.send(e, c.Session)
	} else {
		m.out = m.out[:len(m.out)-1]
		if c.Code == CaptureBegins {
			if m.version.keepsHorizons() && r.From > 0 && r.From <= m.capture.horizon.earlier {
				r.Options |= BeforeLog
			}
			r.begin(m.tradeLog(), m.day.began)
			m.returnTradeRequest(&r)
		}
	}
	m.capture.keep(c.Session, r)
}

// returnTradeRequest passes a trade capture request back to the session's gateway, which then reads
// the trades. The event has no sequence number, and is not sent to the client.
func (m *Market) returnTradeRequest(r *TradeRequest) {
	c := Command{Code: CaptureBegins}
	c.SetTradeRequest(r)
	e := m.event(SessionMessageSent)
	e.repeatCapture(&c)
	e.Session, e.Epoch = m.cmd.Session, m.sessions.All[m.cmd.Session].Epoch
}
