package simulate

import (
	"fmt"
	"time"

	"exchange/book"
	"exchange/fix"
	trader "exchange/internal/client"
)

// newcomer is a FIX client whose session no file has: the operator adds, moves and removes it. It
// resets its sequence numbers with each Logon, and does not wait for answers.
type newcomer struct {
	*fix.Initiator
	c       *changes
	name    string // of its session
	link    *link  // nil: not connected
	server  int
	retryAt int64
	nextAt  int64
	sent    map[book.ClientID]sentOrder
	// proving: nothing changes any more, and it sends orders that need the present tick and lot.
	// proved: such an order was accepted.
	proving, proved bool
}

type sentOrder struct {
	fix.Order
	proves bool
}

// maxNewcomerOrders is how many orders a newcomer sends before the end, and again at the end.
const maxNewcomerOrders = 80

func (c *changes) newNewcomer(sender string) *newcomer {
	return &newcomer{c: c, name: sender + ">" + venue, sent: map[book.ClientID]sentOrder{}, Initiator: fix.NewInitiator(fix.InitiatorConfig{
		Sender: sender, Target: venue, HeartBtInt: 3, ResetOnLogon: true, Precision: fix.Microseconds,
		LogonTimeout: int64(logonPatience), LogoutTimeout: int64(time.Second), SentMessages: 256, SentBytes: 64 << 10,
	})}
}

func (n *newcomer) step(now int64) {
	w, rng := n.c.w, n.c.rng
	if n.link == nil {
		// Without a session it tries now and then, to be refused.
		if now >= n.retryAt && (n.c.sessions[n.name] != "" || !w.settling && rng.IntN(16) == 0) {
			n.server, n.retryAt = (n.server+1)%len(w.replicas), now+rng.Int64N(2*w.plan.heartbeat)
			n.link = w.dial(n.server, book.FIX, n)
		}
		return
	}
	n.link.receive(n, rng, now)
	received := n.Received()
	for i := range received {
		n.take(&received[i])
	}
	n.Tick(w.wall())
	if n.Active() && now >= n.nextAt {
		n.order(now)
	}
	n.link.send(n, now)
	if closed, why := n.Closed(); closed {
		w.say(0, "%s is disconnected: %s", n.name, why)
		n.link.clientClosed, n.link = true, nil
	}
}

func (n *newcomer) order(now int64) {
	w, rng := n.c.w, n.c.rng
	name := pick(rng, addedInstruments)
	o := sentOrder{Order: fix.Order{Symbol: []byte(name), Side: book.Side(rng.IntN(2)), TIF: book.GoodTillCancel}}
	o.Price = lowestPrice + (2*int64(o.Side)-1)*pick(rng, addedTicks)*(rng.Int64N(6)-1)
	o.Qty = pick(rng, addedLots) * (1 + rng.Int64N(3))
	n.nextAt = now + rng.Int64N(1+30*w.pace)
	switch in := n.c.instruments[name]; {
	case n.proving && !n.proved && in != nil && len(n.sent) < 2*maxNewcomerOrders:
		o.Price, o.Qty, o.proves = lowestPrice+in.tick, in.lot, true
		n.nextAt = now + w.settlePatience()/maxNewcomerOrders
	case w.settling || len(n.sent) >= maxNewcomerOrders:
		return
	}
	if name == addedInstruments[len(addedInstruments)-1] {
		o.TIF = book.ImmediateOrCancel
	}
	o.ClOrdID = fmt.Appendf(nil, "%s-%d", n.name, len(n.sent))
	n.sent[trader.ClientID(string(o.ClOrdID))] = o
	n.NewOrderSingle(w.wall(), &o.Order)
}

// take checks that a report has the symbol, price and quantity that were sent.
func (n *newcomer) take(m *fix.Received) {
	w, o := n.c.w, n.sent[m.ClOrdID]
	if m.Is("A") {
		w.came[newcomerLogons]++
	}
	why := string(valueOf(m.Raw, "58"))
	if m.Is("8") && (why == book.InsufficientFunds.String() || why == book.NoDeposit.String()) {
		n.proved = n.proved || o.proves // cover is checked behind the tick and the lot
	}
	if !m.Is("8") || m.OrderID == 0 {
		return
	}
	if m.Price != o.Price || m.OrderQty != o.Qty || string(valueOf(m.Raw, "55")) != string(o.Symbol) {
		w.violated("%s sent %s %d@%d, and gets %s", n.name, o.Symbol, o.Qty, o.Price, fix.Readable(m.Raw))
	}
	n.proved = n.proved || o.proves
	for _, owed := range n.c.owed {
		delete(owed, string(m.ExecID[:m.ExecIDLen]))
	}
}

// unsettled says what is still to come at the end.
func (n *newcomer) unsettled() string {
	firm := n.c.sessions[n.name]
	switch owed := len(n.c.owed[owedKey(n.name, firm)]); {
	case firm == "" && n.Active():
		return "is logged on, though its session was removed"
	case firm == "":
	case !n.Active():
		return "cannot log on"
	case !n.proved && len(n.c.instruments) > 0:
		return "cannot enter an order with the present tick and lot"
	case owed > 0:
		return fmt.Sprintf("has not received %d fills and cancels", owed)
	}
	return ""
}
