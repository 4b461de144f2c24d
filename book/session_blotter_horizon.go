package book

import "exchange/book/internal/state"

// The blotters and the trade log reach back only so far. From IsolationBehaviour on the market
// keeps where they end, so that no answer lacks its older part without saying so.

// WebHorizon describes what a blotter has dropped. All zero: nothing.
type WebHorizon struct {
	// Order and Created are the highest id and the latest creation time of the dropped orders.
	Order   uint64
	Created int64
	// Fill and FillTime are the position and the time of the newest dropped fill.
	Fill     uint64
	FillTime int64
}

// HorizonOf returns the horizon of a web session's blotter.
func HorizonOf(m *Market, session uint16) WebHorizon {
	b := m.blotters.read(session)
	if !m.rules.keepsHorizons() {
		return m.blotters.presumedHorizon(b)
	}
	return b.horizon
}

func (h *WebHorizon) dropOrder(o *WebOrder) {
	h.Order, h.Created = max(h.Order, o.ID), max(h.Created, o.Created)
}

func (h *WebHorizon) dropFill(f *WebFill) { h.Fill, h.FillTime = f.key(), f.Time }

// logHorizon has the times of the last entries of the trade log.
type logHorizon struct {
	// earlier is that of the last trade or trade cancel before this day; 0: there was none.
	earlier int64
	// cancel is that of the last trade cancel.
	cancel int64
}

// endLogDay is called before the market forgets the day's trades.
func (m *Market) endLogDay() {
	h, s := &m.capture.horizon, &m.venue.trades
	if s.Len() > 0 {
		h.earlier = max(s.At(s.Len()-1).Time, h.cancel)
	}
}

// beginHorizons is called when the rules are raised. It overwrites what was noted before, which is
// in no snapshot, with the latest times that are possible.
func (m *Market) beginHorizons() {
	for _, b := range m.blotters.of {
		if b != nil {
			b.horizon = m.blotters.presumedHorizon(b)
		}
	}
	m.capture.horizon = logHorizon{}
	if m.tradeLog().day > 0 {
		m.capture.horizon.earlier = m.day.began
	}
	if len(m.venue.trades.Cancels) > 0 {
		m.capture.horizon.cancel = m.counters.time
	}
}

// horizonsSection returns the section of both horizons, which is also hashed.
func (m *Market) horizonsSection() state.Section {
	empty := m.capture.horizon == logHorizon{}
	for _, b := range m.blotters.of {
		empty = empty && (b == nil || b.horizon == WebHorizon{})
	}
	return state.Section{Name: "horizons", Empty: empty || !m.rules.keepsHorizons(), Code: func(c *state.Codec) {
		state.Value(c, &m.capture.horizon)
		for number := range state.Each[uint16](c, m.NumSessions(), m.NumSessions(), "horizons") {
			h := m.blotters.read(uint16(number)).horizon
			state.Value(c, &h)
			if c.Reading && h != (WebHorizon{}) {
				m.blotters.write(uint16(number)).horizon = h
			}
		}
	}}
}
