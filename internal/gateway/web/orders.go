package web

import (
	"cmp"
	"slices"
	"strings"

	"exchange/book"
)

func (g *Gateway) createOrder(dst []byte, c *call) ([]byte, *refusal) {
	undirected := !slices.ContainsFunc(c.params, func(p param) bool { return p.name == "stop" && p.value != "" })
	command, bad := g.newOrder(&c.params)
	command.SetAccount(c.account)
	if bad == nil && command.StopPrice != 0 && undirected {
		bad = g.checkStopWaits(c, &command)
	}
	if bad != nil && command.Flags&book.PossResend != 0 {
		// Since an order's first try, its stop price may have been passed, or a new tick or lot may
		// have come into force.
		first, _ := g.findOrder(c, 0, &command.ClientID)
		if first.ID != 0 && (bad == errStopPassed || first.Instrument != command.Instrument) &&
			g.product(first.Instrument).id == g.product(command.Instrument).id {
			return g.appendRepeated(dst, c, &command, &first)
		}
	}
	if bad != nil {
		return dst, bad
	}
	r, bad := g.executeFor(c, &command)
	if bad != nil {
		return dst, bad
	}
	if r.answer.Kind == book.Told {
		if r.order.Account[0] == 0 { // The order may have left the blotter.
			r.order.Account = g.accountOf(&r.answer)
		}
		return g.appendRepeated(dst, c, &command, &r.order)
	}
	return g.appendOrder(dst, &r.order, c.key.Participant), nil
}

// appendRepeated answers a request whose client_oid belongs to an earlier order. If the request
// asks for another order, a success would tell the client that this order was entered. The size
// proves nothing, because self-trade prevention and trade cancels change it. Prices are compared
// only while the instrument has the same tick.
func (g *Gateway) appendRepeated(dst []byte, c *call, command *book.Command, first *book.WebOrder) ([]byte, *refusal) {
	asked := g.product(command.Instrument)
	sameTick := command.Instrument == first.Instrument
	var field string
	switch {
	case c.account != first.Account:
		field = "account"
	case asked.id != g.product(first.Instrument).id:
		field = "product_id"
	case command.Side != first.Side:
		field = "side"
	case typeOf(command.Type) != typeOf(first.Type):
		field = "type"
	case sameTick && command.StopPrice*asked.Tick != first.StopPrice:
		field = "stop_price"
	case sameTick && command.Price != 0 && command.Price*asked.Tick != first.Price:
		field = "price"
	default:
		return g.appendOrder(dst, first, c.key.Participant), nil
	}
	return dst, invalid("client_oid is in use: the order %s has it, and has another %s. No new order was entered: "+
		"give each order its own client_oid", appendOrderID(nil, first.ID), field)
}

var errStopPassed = invalid("the last price is beyond stop_price already, so the order would come in at once: %s. "+
	"If you intend that, set the field stop", stopDirections)

// checkStopWaits refuses a stop whose price the market has passed. Without the field stop, its
// sender most likely expects it to wait until the market comes back to that price.
func (g *Gateway) checkStopWaits(c *call, command *book.Command) *refusal {
	var last, stop int64
	bad := g.catchUp(c.login)
	if bad == nil {
		bad = g.read(func(m *book.Market) {
			tick := m.Instrument(command.Instrument).Tick
			last = cmp.Or(m.Statistics(command.Instrument).Last*tick, m.StatisticsInUnits(command.Instrument).Last)
			stop = command.StopPrice * tick
		})
	}
	if last != 0 && (command.Side == book.Buy && last > stop || command.Side == book.Sell && last < stop) {
		return errStopPassed
	}
	return bad
}

// executeFor is execute for a call, and turns the book's refusal into that of the call.
func (g *Gateway) executeFor(c *call, command *book.Command) (*request, *refusal) {
	command.Session, command.Credentials = c.session, c.key.Credentials
	r, bad := g.execute(command)
	if bad == nil && r.answer.Kind != book.Cancelled && r.answer.Reason != book.NoReason {
		return nil, g.refusalOf(&r.answer)
	}
	return r, bad
}

// orderNamed reads the id in a path: an order's id, or client: and its client_oid. If it cannot be
// of any order, both results are empty.
func orderNamed(text string) (id uint64, name book.ClientID, bad *refusal) {
	if oid, own := strings.CutPrefix(text, "client:"); !own {
		id, bad = parseOrderID(text)
	} else if own, valid := clientID(oid); valid {
		name = own
	}
	return id, name, bad
}

// getOrder ignores unknown parameters, because none can change which order the path names.
func (g *Gateway) getOrder(dst []byte, c *call) ([]byte, *refusal) {
	id, name, bad := orderNamed(c.id)
	bad = cmp.Or(bad, g.checkIgnored(c))
	if bad != nil {
		return dst, bad
	}
	order, bad := g.findOrder(c, id, &name)
	if bad == nil && order.ID == 0 {
		order, bad = g.droppedOrder(c, id)
	}
	if bad == nil && (order.ID == 0 || !c.selects(&order.Account)) {
		bad = errNotFound
		if h, _ := g.horizon(c); id != 0 && id <= h.Order {
			bad = refuse(errNotFound.status, "order not found: orders from before %s may be no longer kept",
				oldestTime(h.Created))
		}
	}
	if bad != nil {
		return dst, bad
	}
	return g.appendOrder(dst, &order, c.key.Participant), nil
}

// findOrder reads an order as Market.WebOrder names it. Its ID is 0 if there is none.
func (g *Gateway) findOrder(c *call, id uint64, name *book.ClientID) (order book.WebOrder, bad *refusal) {
	bad = g.catchUp(c.login)
	if bad != nil {
		return order, bad
	}
	mayWait := false
	bad = g.read(func(m *book.Market) {
		if o := m.WebOrder(c.session, id, name); o != nil {
			order = *o
		}
		// The book learns an order's client_oid only at the order's turn.
		mayWait = order.ID == 0 && id == 0 && m.Session(c.session).Waiting > 0
	})
	if mayWait {
		return order, errMayWait
	}
	return order, bad
}

// cancelOrder ignores unknown parameters, because the cancel of one order cannot become wider. The
// library coinbase-api always sends such a parameter.
func (g *Gateway) cancelOrder(dst []byte, c *call) ([]byte, *refusal) {
	id, name, bad := orderNamed(c.id)
	if bad == nil {
		bad = g.checkCancel(c, id, &name)
	}
	if bad == nil {
		c.params.keepOnly("product_id")
		c.params.dropUnset("product_id")
		cancel := book.Command{Kind: book.Cancel, OrigID: name}
		cancel.SetOrderID(id)
		_, bad = g.cancel(c, &cancel)
	}
	return append(dst, quoted(strings.TrimPrefix(c.id, "client:"))...), bad
}

func (g *Gateway) cancelAll(dst []byte, c *call) ([]byte, *refusal) {
	command := book.Command{Kind: book.MassCancel, Code: book.CancelOfSession}
	command.SetAccount(c.account)
	switch c.params.take("all_sessions") {
	case "true":
		command.Code = book.CancelOfParticipant
	case "", "false":
	default:
		return dst, invalid("all_sessions must be true or false")
	}
	r, bad := g.cancel(c, &command)
	if bad != nil {
		return dst, bad
	}
	return appendArray(dst, r.cancelled, func(dst []byte, id *uint64) []byte {
		return append(appendOrderID(append(dst, '"'), *id), '"')
	}), nil
}

// cancel executes a command for the product that the call names, if any.
func (g *Gateway) cancel(c *call, command *book.Command) (*request, *refusal) {
	p, bad := g.productFilter(c)
	bad = cmp.Or(bad, c.params.anyLeft())
	if bad != nil {
		return nil, bad
	}
	if p != nil {
		command.Instrument = p.number
	}
	return g.executeFor(c, command)
}
