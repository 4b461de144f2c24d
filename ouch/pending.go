package ouch

// ClientOrder is the client's view of one of its open orders. The Initiator builds it from reports.
type ClientOrder struct {
	// UserRefNum is the order's current UserRefNum, which a Replace changes. OrderRef is the order
	// reference in the order's latest Accepted or Replaced report.
	UserRefNum uint32
	UserRefIdx uint8 // the order's channel, which never changes
	OrderRef   uint64
	Symbol     Symbol
	ClOrdID    ClOrdID
	Side       byte
	Price      uint64 // in units of 1/10,000 by default
	// Quantity is the total of the executed and the open shares. Executed is the number of executed
	// shares. Both include executions from before a Replace.
	Quantity, Executed uint32
}

// Open returns the number of shares that are left to trade.
func (o *ClientOrder) Open() uint32 { return o.Quantity - min(o.Quantity, o.Executed) }

// pending holds the client's unanswered requests, in the order in which they were sent, and its
// open orders. Each report removes the requests that it answers. The exchange does not answer a
// request about an order that has ended, so the end of an order also removes all requests about it.
type pending struct {
	requests []Request // at most max elements
	max      int
	// backing is the backing array of requests. The slice requests moves towards the end of this
	// array as the oldest requests are answered.
	backing []Request
	orders  map[orderKey]*ClientOrder
	queries [channels]bool // true if the channel has an unanswered Account Query
	// executions is a ring buffer of the latest partial fills. A BrokenTrade report has no
	// quantity, so undoExecution looks the quantity up here.
	executions []execution
	executed   int
	// former is a ring buffer of the latest UserRefNums that still name an order at the exchange,
	// although a Replace has taken them from the order, or was rejected.
	former  []formerNumber
	renamed int
}

// keptFormer is the size of the ring buffer pending.former.
const keptFormer = 1 << 10

type formerNumber struct {
	key   orderKey
	order *ClientOrder
}

// keptExecutions is the size of the ring buffer pending.executions. If an older execution is
// cancelled, the order's Quantity and Executed stay too high, but its open quantity is still
// correct.
const keptExecutions = 1 << 14

type execution struct {
	order    *ClientOrder
	match    uint64
	quantity uint32
}

// channels is the number of possible values of UserRefIdx.
const channels = 256

// orderKey identifies an order by its channel and its UserRefNum. The UserRefNum 0 means no order.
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

// targetOrder returns the key of the existing order that a Replace, Cancel or Modify refers to. For
// other requests it returns the zero key.
func (r *Request) targetOrder() orderKey {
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
		if len(p.backing) <= 2*len(p.requests) {
			p.backing = make([]Request, 4*len(p.requests)+4)
		}
		p.requests = p.backing[:copy(p.backing, p.requests)]
	}
	p.requests = append(p.requests, *r)
}

// settle removes every request that the given function selects. Usually that is only the oldest
// request, and then no other request has to be moved.
func (p *pending) settle(answered func(*Request) bool) {
	for len(p.requests) > 0 && answered(&p.requests[0]) {
		p.requests = p.requests[1:]
	}
	left := 0
	for i := range p.requests { // by index, because a pointer to a copy would escape to the heap
		if !answered(&p.requests[i]) {
			if left != i {
				p.requests[left] = p.requests[i]
			}
			left++
		}
	}
	p.requests = p.requests[:left]
}

// endOrder removes an order that has ended, and all unanswered requests about it. If an unanswered
// Replace would have given the order a new UserRefNum, the requests that use the new UserRefNum are
// removed too.
func (p *pending) endOrder(order orderKey) {
	delete(p.orders, order)
	var renamed []orderKey
	p.settle(func(r *Request) bool {
		if r.Type == ReplaceOrder && r.targetOrder() == order && p.orders[r.key()] == nil {
			renamed = append(renamed, r.key())
		}
		return r.targetOrder() == order
	})
	for _, number := range renamed {
		p.endOrder(number)
	}
}

// skipReplace is called for a rejected request. If that is a Replace, the exchange applies later
// requests with its UserRefNum to the unchanged order. So each such Replace and whole Cancel gets
// the order's UserRefNum, and stays unanswered.
func (p *pending) skipReplace(rejected orderKey) {
	var order uint32
	for i := range p.requests {
		switch q := &p.requests[i]; {
		case q.Type == ReplaceOrder && q.key() == rejected:
			order = q.OrigUserRefNum
			p.keepFormer(rejected, p.orders[q.targetOrder()])
		case order == 0 || q.targetOrder() != rejected:
		case q.Type == ReplaceOrder:
			q.OrigUserRefNum = order
		case q.Type == CancelOrder && q.Quantity == 0:
			q.UserRefNum = order
		}
	}
}

// keepFormer remembers another UserRefNum of an order. It does nothing if o is nil.
func (p *pending) keepFormer(key orderKey, o *ClientOrder) {
	if o == nil {
		return
	}
	if len(p.former) < keptFormer {
		p.former = append(p.former, formerNumber{})
	}
	p.former[p.renamed%keptFormer] = formerNumber{key, o}
	p.renamed++
}

// addByFormer keeps a whole Cancel that names an open order by a former UserRefNum. The kept
// request has the order's current UserRefNum, as its answer will.
func (p *pending) addByFormer(cancel *Request) {
	key := cancel.key()
	for _, f := range p.former {
		if f.key == key && p.orders[f.order.key()] == f.order {
			p.add(cancel)
			p.requests[len(p.requests)-1].UserRefNum = f.order.UserRefNum
			return
		}
	}
}

// applyReport updates the open orders and the unanswered requests for one report.
func (p *pending) applyReport(r *Report) {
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
			p.endOrder(key)
		}
	case Replaced:
		p.replaced(r, numbered)
	case Rejected:
		p.skipReplace(key)
		p.settle(numbered)
		if p.orders[key] == nil && key.number != 0 {
			p.endOrder(key) // requests about a rejected order get no answer
		}
	case MassCancelAnswer, DisableAnswer, EnableAnswer:
		p.settle(numbered)
	case SystemEvent:
		if r.Event == DayStarts { // all OUCH orders ended with the previous day
			for order := range p.orders {
				p.endOrder(order)
			}
		}
	case QueryAnswer:
		p.queries[key.channel] = false
	case Executed:
		if o := p.orders[key]; o != nil {
			p.execute(o, r)
		}
	case BrokenTrade:
		p.undoExecution(p.orders[key], r.Match)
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
			o.Side, o.Quantity = r.Side, min(o.Quantity, o.Executed+r.Quantity)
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

// undoExecution undoes the execution with the given match number after a BrokenTrade. It lowers
// both Quantity and Executed, so the open quantity does not change. It does nothing if o is nil.
func (p *pending) undoExecution(o *ClientOrder, match uint64) {
	for i, e := range p.executions {
		if o != nil && e.order == o && e.match == match {
			o.Quantity -= e.quantity
			o.Executed -= e.quantity
			p.executions[i] = execution{}
			p.lowered(o)
		}
	}
}

func (p *pending) replaced(r *Report, numbered func(*Request) bool) {
	key := r.key()
	was := orderKey{key.channel, r.OrigUserRefNum}
	o := p.orders[was]
	if o == nil {
		o = &ClientOrder{UserRefIdx: key.channel}
	}
	p.settle(numbered)
	for i := range p.requests { // the exchange applies a whole Cancel to the replacement
		if q := &p.requests[i]; q.Type == CancelOrder && q.Quantity == 0 && q.key() == was {
			q.UserRefNum = key.number
		}
	}
	p.keepFormer(was, o)
	p.endOrder(was)
	o.UserRefNum, o.OrderRef, o.ClOrdID = r.UserRefNum, r.OrderRef, r.ClOrdID
	o.Symbol, o.Side, o.Price = r.Symbol, r.Side, r.Price
	o.Quantity = o.Executed + r.Quantity // The report has the open quantity.
	if r.State == StateLive {
		p.orders[key] = o
	} else {
		p.endOrder(key)
	}
}

// lowered removes the requests that need no further answer after an order's quantity has fallen. If
// no shares are open, it removes the order and all requests about it. Otherwise it removes each
// Cancel whose Quantity is at least the order's total, and each Modify whose Quantity is above that
// total, because the exchange ignores them.
func (p *pending) lowered(o *ClientOrder) {
	if o.Open() == 0 {
		p.endOrder(o.key())
		return
	}
	p.settle(func(q *Request) bool {
		return q.key() == o.key() && (q.Type == CancelOrder && q.Quantity >= o.Quantity || q.Type == ModifyOrder &&
			q.Quantity > o.Quantity)
	})
}
