package ouch

// ClientOrder is a client's own view of one of its open orders, from reports alone.
type ClientOrder struct {
	// UserRefNum is its present number, OrderRef its present reference on the feed.
	UserRefNum uint32
	UserRefIdx uint8 // its channel, always the same
	OrderRef   uint64
	Symbol     Symbol
	ClOrdID    ClOrdID
	Side       byte
	Price      uint64 // 1/10,000
	// Quantity is what the chain has executed and has open, in shares. Executed is the first part.
	Quantity, Executed uint32
}

// Open is what is left to trade, in shares.
func (o *ClientOrder) Open() uint32 { return o.Quantity - min(o.Quantity, o.Executed) }

// pending keeps what was sent and not answered, in the order of sending, and knows from the reports
// what is answered: a request that the exchange passes over without a word (on an order that is
// over) ends with the order.
type pending struct {
	requests []Request // at most max
	max      int
	// room is the array of requests, which move towards its end as the oldest are answered.
	room    []Request
	orders  map[orderKey]*ClientOrder
	queries [channels]bool // asked for the next number of
	// executions is a ring of those that left their orders open: a BrokenTrade tells no quantity.
	executions []execution
	executed   int
}

// keptExecutions bounds that ring. The break of an older one leaves an order's Quantity and
// Executed too high, and its open shares right.
const keptExecutions = 1 << 14

type execution struct {
	order    *ClientOrder
	match    uint64
	quantity uint32
}

// channels is how many values UserRefIdx has.
const channels = 256

// orderKey is an order's number in its channel; no number: no order.
type orderKey struct {
	channel uint8
	number  uint32
}

func (r *Report) key() orderKey { return orderKey{r.Tags.UserRefIdx(), r.UserRefNum} }

func (r *Request) key() orderKey { return orderKey{r.Tags.UserRefIdx(), r.UserRefNum} }

func (o *ClientOrder) key() orderKey { return orderKey{o.UserRefIdx, o.UserRefNum} }

func newPending(bound int) pending {
	return pending{max: bound, orders: map[orderKey]*ClientOrder{}}
}

// about is the order that a request is about, with the number 0 if it is about none.
func (r *Request) about() orderKey {
	switch r.Type {
	case ReplaceOrder:
		return orderKey{r.Tags.UserRefIdx(), r.OrigUserRefNum}
	case CancelOrder, ModifyOrder:
		return r.key()
	}
	return orderKey{}
}

func (p *pending) add(r *Request) {
	if len(p.requests) == cap(p.requests) {
		if len(p.room) <= 2*len(p.requests) {
			p.room = make([]Request, 4*len(p.requests)+4)
		}
		p.requests = p.room[:copy(p.room, p.requests)]
	}
	p.requests = append(p.requests, *r)
}

// settle takes out what is answered. That is usually the oldest request, and then none is moved.
func (p *pending) settle(answered func(*Request) bool) {
	for len(p.requests) > 0 && answered(&p.requests[0]) {
		p.requests = p.requests[1:]
	}
	left := 0
	for i := range p.requests { // in place: a copy for answered would be allocated
		if !answered(&p.requests[i]) {
			if left != i {
				p.requests[left] = p.requests[i]
			}
			left++
		}
	}
	p.requests = p.requests[:left]
}

// over ends an order, and with it all that was asked about it: also under the number that an
// unanswered Replace was to give it.
func (p *pending) over(order orderKey) {
	delete(p.orders, order)
	var renamed []orderKey
	p.settle(func(r *Request) bool {
		if r.Type == ReplaceOrder && r.about() == order && p.orders[r.key()] == nil {
			renamed = append(renamed, r.key())
		}
		return r.about() == order
	})
	for _, number := range renamed {
		p.over(number)
	}
}

// take follows one report.
func (p *pending) take(r *Report) {
	key := r.key()
	numbered := func(q *Request) bool { return q.Type.Numbered() && q.key() == key }
	switch r.Type {
	case Accepted:
		p.settle(numbered)
		if r.State == StateLive {
			p.orders[key] = &ClientOrder{
				UserRefNum: r.UserRefNum, UserRefIdx: key.channel, OrderRef: r.OrderRef, Symbol: r.Symbol,
				ClOrdID: r.ClOrdID, Side: r.Side, Price: r.Price, Quantity: r.Quantity,
			}
		} else {
			p.over(key)
		}
	case Replaced:
		p.replaced(r, numbered)
	case Rejected:
		p.settle(numbered)
		if p.orders[key] == nil && key.number != 0 {
			p.over(key) // nothing answers what was asked about it meanwhile
		}
	case MassCancelAnswer, DisableAnswer, EnableAnswer:
		p.settle(numbered)
	case SystemEvent:
		if r.Event == DayStarts { // no order outlives its day
			for order := range p.orders {
				p.over(order)
			}
		}
	case QueryAnswer:
		p.queries[key.channel] = false
	case Executed:
		if o := p.orders[key]; o != nil {
			p.execute(o, r)
		}
	case BrokenTrade:
		p.takeBack(p.orders[key], r.Match)
	case CancelReject:
		first := true
		p.settle(func(q *Request) bool {
			refused := first && (q.Type == CancelOrder || q.Type == ModifyOrder) && q.key() == key
			first = first && !refused
			return refused
		})
	case Canceled, AIQCanceled:
		if o := p.orders[key]; o != nil {
			o.Quantity -= min(o.Quantity, r.Quantity)
			p.lowered(o)
		}
	case Modified:
		if o := p.orders[key]; o != nil {
			asked := func(q *Request) bool { return q.Type == ModifyOrder && q.key() == key && q.Side == r.Side }
			o.Side, o.Quantity = r.Side, min(o.Quantity, p.total(o, r, func(q *Request) bool {
				return asked(q) && q.Quantity <= o.Quantity
			}))
			p.settle(func(q *Request) bool {
				return asked(q) && q.Quantity == o.Quantity
			})
			p.lowered(o)
		}
	}
}

func (p *pending) execute(o *ClientOrder, r *Report) {
	o.Executed += r.Quantity
	if r.Liquidity == CorrectedTrade {
		o.Quantity += r.Quantity
	}
	p.lowered(o)
	if o.Open() == 0 {
		return
	}
	if len(p.executions) < keptExecutions {
		p.executions = append(p.executions, execution{})
	}
	p.executions[p.executed%keptExecutions] = execution{o, r.Match, r.Quantity}
	p.executed++
}

// takeBack undoes an execution of an order, which may be nil. No shares open again.
func (p *pending) takeBack(o *ClientOrder, match uint64) {
	for i, e := range p.executions {
		if o != nil && e.order == o && e.match == match {
			o.Quantity, o.Executed, p.executions[i] = o.Quantity-e.quantity, o.Executed-e.quantity, execution{}
			p.lowered(o)
		}
	}
}

// total is an order's Quantity by a Replaced or Modified, which says what is open. An older server
// says the total there. That shows in a report with the very quantity of the request it answers.
func (p *pending) total(o *ClientOrder, r *Report, answered func(*Request) bool) uint32 {
	for i := 0; o.Executed > 0 && i < len(p.requests); i++ {
		if q := &p.requests[i]; answered(q) && q.Quantity == r.Quantity {
			return r.Quantity
		} else if answered(q) {
			break
		}
	}
	return o.Executed + r.Quantity
}

func (p *pending) replaced(r *Report, numbered func(*Request) bool) {
	key := r.key()
	was := orderKey{key.channel, r.OrigUserRefNum}
	o := p.orders[was]
	if o == nil {
		o = &ClientOrder{UserRefIdx: key.channel}
	}
	total := p.total(o, r, numbered)
	p.settle(numbered)
	p.over(was)
	o.UserRefNum, o.OrderRef, o.Symbol, o.ClOrdID, o.Side, o.Price, o.Quantity = r.UserRefNum, r.OrderRef, r.Symbol,
		r.ClOrdID, r.Side, r.Price, total
	if r.State == StateLive {
		p.orders[key] = o
	} else {
		p.over(key)
	}
}

// lowered looks what an order's lower quantity answers: at nothing left all, otherwise the cancels
// that asked for no less, and the modifications that asked for more, which are passed over now.
func (p *pending) lowered(o *ClientOrder) {
	if o.Open() == 0 {
		p.over(o.key())
		return
	}
	p.settle(func(q *Request) bool {
		return q.key() == o.key() && (q.Type == CancelOrder && q.Quantity >= o.Quantity || q.Type == ModifyOrder &&
			q.Quantity > o.Quantity)
	})
}
