package book

import "exchange/book/internal/state"

// A blotter lists a REST session's orders and fills, and drops old entries. Likewise, the trade log
// has only the current day. A horizon records how far back such a list is complete, so that an
// answer can tell the client that older entries are missing. The market stores horizons from
// cluster version 14 on.

// WebHorizon describes the newest entries that were dropped from a REST session's lists of orders
// and fills. It is all zero if nothing was dropped.
type WebHorizon struct {
	// Order is the highest order id among the orders that were dropped from the session's list.
	// Created is the latest creation time among them.
	Order   uint64
	Created int64
	// Fill is the position (see Market.WebFills) of the newest dropped fill, and FillTime is its
	// time.
	Fill     uint64
	FillTime int64
}

// HorizonOf returns how far back a REST session's lists of orders and fills are complete. Before
// cluster version 14, the result is an estimate.
func HorizonOf(m *Market, session uint16) WebHorizon {
	b := m.blotters.read(session)
	if !m.version.keepsHorizons() {
		return m.blotters.presumedHorizon(b)
	}
	return b.horizon
}

func (h *WebHorizon) dropOrder(o *WebOrder) {
	h.Order, h.Created = max(h.Order, o.ID), max(h.Created, o.Created)
}

func (h *WebHorizon) dropFill(f *WebFill) { h.Fill, h.FillTime = f.key(), f.Time }

// logHorizon lets the market recognize a trade capture request that reaches back before the day's
// trade log. Its fields are times in ns since the Unix epoch.
type logHorizon struct {
	// The field earlier is the time of the last trade or trade cancel of the earlier days, or 0 if
	// they had none. After a raise to cluster version 14, it may be only an upper bound.
	earlier int64
	// The field cancel is the time of the latest trade cancel. After a raise to cluster version 14,
	// it may be only an upper bound.
	cancel int64
}

// endLogDay records the time of the day's last trade or trade cancel. It must be called before the
// market forgets the day's trades.
func (m *Market) endLogDay() {
	h, s := &m.capture.horizon, &m.venue.trades
	if s.Len() > 0 {
		h.earlier = max(s.At(s.Len()-1).Time, h.cancel)
	}
}

// beginHorizons initializes the horizons, which say how far back the lists of orders, fills and
// trades are complete. It is called when the cluster version is raised to 14. Older versions do not
// store horizons in snapshots, so the values in memory may differ between replicas. beginHorizons
// therefore overwrites them with the latest times that are possible.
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

// horizonsSection returns the snapshot section that says how far back the trade log, and each REST
// session's orders and fills, are complete. The state hash includes this section.
func (m *Market) horizonsSection() state.Section {
	empty := m.capture.horizon == logHorizon{}
	for _, b := range m.blotters.of {
		empty = empty && (b == nil || b.horizon == WebHorizon{})
	}
	return state.Section{Name: "horizons", Empty: empty || !m.version.keepsHorizons(), Code: func(c *state.Codec) {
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
