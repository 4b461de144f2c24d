package week

import (
	"exchange/internal/client"
	"exchange/internal/cluster"
	"exchange/ouch"
)

// ouchClient is an OUCH account. Its initiator follows the exchange into a new stream by itself,
// and its UserRefNums rise all week.
type ouchClient struct {
	background
	t       *trader
	session *client.OUCHClient // nil before the first connect

	// The session's lock guards the rest.
	orders      map[uint32]*ouchOrder // by each UserRefNum that they had
	numbers     map[*order]uint32     // the last of these that the exchange has confirmed
	newest      map[*order]uint32     // the last of these that was sent
	massCancels map[uint32]bool
	pings       map[uint32]int
}

// ouchOrder has the totals of an order, which OUCH leaves to the client.
type ouchOrder struct {
	*order
	price, filled, open int64
	matches             map[uint64]int64 // the quantity of each fill; 0 after its cancel
}

func (c *ouchClient) connect() error {
	if c.session == nil {
		o := c.t.sessionOptions(cluster.Replica.OUCHAddress)
		o.Number, o.OnReport = 1, c.received
		c.session = client.NewOUCH(o)
		c.orders, c.numbers, c.pings = map[uint32]*ouchOrder{}, map[*order]uint32{}, map[uint32]int{}
		c.newest, c.massCancels = map[*order]uint32{}, map[uint32]bool{}
	}
	c.start(c.session.Run)
	return nil
}

func (c *ouchClient) up() bool            { return c.session.Up() }
func (c *ouchClient) resetNumbers() error { return nil }
func (c *ouchClient) clockWasSet()        {}

// send sends a request, and passes its UserRefNum to note, under the session's lock.
func (c *ouchClient) send(q *ouch.Request, note func(number uint32)) {
	c.session.Do(func(i *ouch.Initiator, now int64) {
		if number, err := i.Send(now, q); err != nil {
			c.t.locked(func() { c.t.trouble = err.Error() }) // the answer will be missed
		} else {
			note(number)
		}
	})
}

func ouchRequest(kind ouch.RequestType, o *order, limit int64) *ouch.Request {
	q := client.OUCHOrder(kind, o.id, uint32(o.quantity), uint64(limit))
	q.Symbol, q.Side = ouch.MakeSymbol(o.symbol), ouch.SideBuy
	if o.side == sell {
		q.Side = ouch.SideSell
	}
	if o.short {
		q.Side = ouch.SideSellShort
	}
	if o.postOnly {
		q.Tags.Set(ouch.TagPostOnly, 'P')
	}
	if o.timeInForce == immediate {
		q.TimeInForce = ouch.TIFImmediate
	}
	if o.hidden {
		q.Display = ouch.DisplayHidden
	}
	return &q
}

func (c *ouchClient) enter(o *order) {
	c.send(ouchRequest(ouch.EnterOrder, o, o.price), func(number uint32) {
		c.orders[number], c.numbers[o] = &ouchOrder{order: o, matches: map[uint64]int64{}}, number
	})
}

func (c *ouchClient) numberOf(o *order) (number uint32) {
	c.session.Locked(func(int64) { number = c.numbers[o] })
	return number
}

func (c *ouchClient) cancel(o *order, byNewest bool) {
	number := c.numberOf(o)
	if byNewest {
		c.session.Locked(func(int64) { number = c.newest[o] })
	}
	c.send(&ouch.Request{Type: ouch.CancelOrder, UserRefNum: number}, func(uint32) {})
}

func (c *ouchClient) reduce(o *order, _, quantity int64) {
	c.send(&ouch.Request{Type: ouch.CancelOrder, UserRefNum: c.numberOf(o), Quantity: uint32(quantity)}, func(uint32) {})
}

func (c *ouchClient) cancelAll(symbol string, side byte) {
	q := &ouch.Request{Type: ouch.MassCancel, Symbol: ouch.MakeSymbol(symbol), Firm: ouch.MakeFirm("")}
	if side != 0 {
		q.Tags.Set(ouch.TagSide, map[byte]uint64{buy: ouch.SideBuy, sell: ouch.SideSell}[side])
	}
	c.send(q, func(number uint32) { c.massCancels[number] = true })
}

func (c *ouchClient) unanswered() (n int) {
	c.session.Do(func(i *ouch.Initiator, _ int64) { n = i.Unanswered() })
	return n
}

func (c *ouchClient) replace(o *order, limit int64) {
	q := ouchRequest(ouch.ReplaceOrder, o, limit)
	q.OrigUserRefNum = c.numberOf(o)
	c.send(q, func(number uint32) { c.orders[number], c.newest[o] = c.orders[q.OrigUserRefNum], number })
}

// ping enters an order for an unknown symbol. Unlike the answer to an Account Query, its rejection
// tells which request it belongs to.
func (c *ouchClient) ping(n int) {
	o := &order{id: "ping", symbol: "PING", quantity: 1}
	c.send(ouchRequest(ouch.EnterOrder, o, quiet.mid), func(number uint32) { c.pings[number] = n })
}

// received translates a message of the stream.
func (c *ouchClient) received(_ *ouch.Initiator, _ uint64, m *ouch.Report, _ int64) {
	t := c.t
	t.mu.Lock()
	defer t.mu.Unlock()
	if m.Type == ouch.SystemEvent || m.Type == ouch.QueryAnswer {
		return
	}
	o := c.orders[m.UserRefNum]
	if n := c.pings[m.UserRefNum]; n > 0 {
		t.pongs = max(t.pongs, n)
	} else if c.massCancels[m.UserRefNum] {
		if m.Type == ouch.Rejected {
			t.refusals[massCancel] = m.RejectReason.String()
		}
	} else if o == nil {
		t.w.incident(checkClients, "%s got a message %c for UserRefNum %d, which it did not use", t.name, m.Type, m.UserRefNum)
	} else {
		t.received(o.take(m))
		if m.Type == ouch.Replaced {
			c.numbers[o.order] = m.UserRefNum
		}
	}
}

// take adds a message to the order's totals.
func (o *ouchOrder) take(m *ouch.Report) report {
	r := report{order: o.id, symbol: o.symbol, side: o.side}
	switch m.Type {
	case ouch.Accepted, ouch.Replaced:
		r.kind = execNew
		if m.Type == ouch.Replaced {
			r.kind = execReplaced
		}
		o.price, o.open = int64(m.Price), o.quantity-o.filled
		if m.State == ouch.StateDead {
			o.open = 0
		}
	case ouch.Executed:
		r.kind, r.match, r.lastQty, r.lastPrice = execTrade, m.Match, int64(m.Quantity), int64(m.Price)
		o.filled, o.matches[m.Match] = o.filled+r.lastQty, r.lastQty
		if m.Liquidity != ouch.CorrectedTrade {
			o.open -= r.lastQty
		}
	case ouch.BrokenTrade:
		r.kind, r.undoes = execBusted, m.Match
		o.filled, o.matches[m.Match] = o.filled-o.matches[m.Match], 0
	case ouch.Canceled:
		r.kind, o.open = execCancelled, o.open-int64(m.Quantity)
		if m.Reason == byte(ouch.CanceledClosed) {
			r.kind = execExpired
		}
	default:
		r.kind, r.text = execRejected, m.RejectReason.String()
	}
	r.price, r.filled, r.open = o.price, o.filled, o.open
	return r
}
