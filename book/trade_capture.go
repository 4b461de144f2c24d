package book

// captureTrades applies a CaptureTrades.
func (m *Market) captureTrades() {
	c := m.cmd
	if m.day.behaviour < VenueBehaviour || !m.accept() || !m.sessions.All[c.Session].IsFIX() {
		return
	}
	e := m.captured(c)
	if c.Code == CaptureReports {
		m.noteTradeReport(e)
		m.send(e, c.Session)
		return
	}
	r := e.TradeRequest()
	if c.Code == CaptureAnswers {
		m.send(e, c.Session)
	} else if m.out = m.out[:len(m.out)-1]; c.Code == CaptureBegins {
		r.Day, r.Next, r.End, r.Total = m.tradeDay(), FirstPosition, FirstPosition+2*m.loggedTrades(), -1
		r.From = max(r.From, m.day.began)
		m.giveBack(&r)
	}
	m.keepRequest(c.Session, r)
}

// captured makes an event with the fields of a CaptureTrades.
func (m *Market) captured(c *Command) *Event {
	e := m.event(SessionMessageSent)
	e.repeatCapture(c)
	return e
}

// giveBack tells the connection of the command's session to go on with a request.
func (m *Market) giveBack(r *TradeRequest) {
	c := Command{Code: CaptureBegins}
	c.SetTradeRequest(r)
	e := m.captured(&c)
	e.Session, e.Epoch = m.cmd.Session, m.sessions.All[m.cmd.Session].Epoch
}
