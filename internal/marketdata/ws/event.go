package ws

import "cmp"

var eventTypes = [...]string{received: "received", opened: "open", filled: "done", canceled: "done", changed: "change"}

// appendEvent appends the frame for one event of the channel Full or Matches.
func (m *Market) appendEvent(dst []byte, c Channel, p *Product, r *record) []byte {
	switch r.kind {
	case matched:
		return m.appendMatch(dst, "match", c, p, r)
	case tradeCancelled:
		return m.appendTradeCancel(dst, p, r)
	case listed:
		o := m.openEvent(dst, "listed", p, r.time, r.sequence)
		return o.closeMessage()
	}
	o := m.openEvent(dst, eventTypes[r.kind], p, r.time, r.sequence)
	o.id("order_id", r.orderKind, r.order)
	orderType := "market"
	if !r.unpriced {
		orderType = "limit"
		o.price("price", r.price, p.format)
	}
	o.text("side", sideName(r.side))
	switch r.kind {
	case received:
		o.text("order_type", orderType)
		o.size("size", r.size, p.format)
	case opened:
		o.size("remaining_size", r.size, p.format)
	case filled:
		o.text("reason", "filled")
		o.size("remaining_size", r.size, p.format)
	case canceled:
		o.text("reason", "canceled")
		o.size("remaining_size", r.size, p.format)
	case changed:
		o.size("old_size", r.before, p.format)
		o.size("new_size", r.size, p.format)
		if r.auction {
			o.text("reason", "auction")
		} else if r.unseen {
			o.text("reason", "trade")
		}
	}
	return o.closeMessage()
}

// appendMatch appends the frame for a match event. messageType is "match" or "last_match". Only
// the channel Full adapts the maker to the client's book of orders (see unseen.go).
func (m *Market) appendMatch(dst []byte, messageType string, c Channel, p *Product, r *record) []byte {
	o := m.openEvent(dst, messageType, p, r.time, r.sequence)
	o.number("trade_id", r.trade)
	if c == Full && r.front != 0 {
		o.id("maker_order_id", byReference, r.front)
		o.flag("hidden_maker", true)
	} else {
		o.id("maker_order_id", r.orderKind, r.order)
	}
	o.id("taker_order_id", r.takerKind, r.taker)
	o.price("price", r.price, p.format)
	o.size("size", r.size, p.format)
	side := r.side
	if c == Full && r.asAsk {
		side = 'S'
	}
	o.text("side", sideName(side))
	if r.auction {
		o.flag("auction", true)
	} else if r.orderKind == noOrder {
		o.number("corrects", r.order)
	}
	return o.closeMessage()
}

func (m *Market) appendTradeCancel(dst []byte, p *Product, r *record) []byte {
	o := m.openEvent(dst, "trade_cancel", p, r.time, r.sequence)
	o.number("trade_id", r.trade)
	o.number("match_number", r.order)
	o.price("price", r.price, p.format)
	o.size("size", r.before-r.size, p.format)
	o.size("remaining_size", r.size, p.format)
	o.text("side", sideName(r.side))
	return o.closeMessage()
}

// openEvent begins a message with its type, product, time and sequence.
func (m *Market) openEvent(dst []byte, messageType string, p *Product, time int64, sequence uint64) object {
	o := openMessage(dst, messageType)
	o.text("product_id", p.ID)
	o.time("time", &m.clock, time)
	o.number("sequence", sequence)
	return o
}

// AppendLastMatch appends the first frame of the WebSocket channel "matches". The frame has the
// product's last match that is not cancelled. AppendLastMatch appends nothing if the feed session
// has no such match, or if the ring of recent events no longer holds it.
func (m *Market) AppendLastMatch(dst []byte, p *Product) []byte {
	r := m.ring.at(p.lastMatch)
	if r == nil {
		return dst
	}
	last := *r
	last.size = p.trade.Size // smaller than the event's size if fills of an auction were cancelled
	return m.appendMatch(dst, "last_match", Matches, p, &last)
}

// AppendTicker appends a frame for the channel Ticker or TickerBatch. The frame has the last trade,
// the best bid and ask, and the statistics of the last 24 hours. AppendTicker appends nothing if
// the product has not traded. If all its trades were cancelled in this feed session, the frame's
// price is null.
func (m *Market) AppendTicker(dst []byte, p *Product) []byte {
	if p.trade.ID == 0 && p.trade.Sequence == 0 {
		return dst
	}
	t, day := &p.trade, p.history.day(m.time)
	bid, _ := p.book.BestBid()
	ask, _ := p.book.BestAsk()
	o := m.openEvent(dst, "ticker", p, cmp.Or(t.Time, m.time), t.Sequence)
	o.priceOrNull("price", t.Price, p.format)
	o.price("open_24h", day.Open, p.format)
	o.size("volume_24h", day.Volume, p.format)
	o.price("low_24h", day.Low, p.format)
	o.price("high_24h", day.High, p.format)
	o.size("volume_30d", p.history.month(m.time), p.format)
	o.price("best_bid", bid.Price, p.format)
	o.size("best_bid_size", bid.Shares, p.format)
	o.price("best_ask", ask.Price, p.format)
	o.size("best_ask_size", ask.Shares, p.format)
	o.text("side", sideName(opposite(t.Maker))) // a ticker has the side of the incoming order
	o.number("trade_id", t.ID)
	o.size("last_size", t.Size, p.format)
	return o.closeMessage()
}

// AppendHeartbeat appends a heartbeat frame, with the product's current sequence number and last
// trade id.
func (m *Market) AppendHeartbeat(dst []byte, p *Product) []byte {
	o := m.openEvent(dst, "heartbeat", p, m.time, p.sequence)
	o.number("last_trade_id", p.trade.ID)
	o.text("session", m.cfg.Session)
	return o.closeMessage()
}
