package drill

import (
	"context"
	"fmt"
	"strconv"
	"sync"

	"exchange/book"
	"exchange/fix"
	"exchange/internal/client"
	"exchange/internal/cluster"
	"exchange/internal/wait"
	"exchange/ouch"
)

// newcomer is a client whose session the drill of reference data has added. It has one order at a
// time, to buy.
type newcomer struct {
	name   string
	up     func() bool
	locked func(func(now int64))
	logOut func()

	// The session's lock guards the rest.
	buy        func(now int64) // sends the order
	qty, price int64
	became     outcome
	wrong      error // a report had another price or quantity
}

// outcome is what a newcomer waits for.
type outcome string

const (
	accepted  outcome = "have its order accepted"
	rejected  outcome = "have its order rejected"
	cancelled outcome = "get the cancel of its order"
	shutOut   outcome = "lose its connection"
)

// run keeps the newcomer connected until logOut is called.
func (n *newcomer) run(r *referenceRun, session func(context.Context)) *newcomer {
	ctx, cancel := context.WithCancel(r.ctx)
	var running sync.WaitGroup
	running.Go(func() { session(ctx) })
	r.work.Go(running.Wait)
	n.logOut = func() {
		cancel()
		running.Wait()
	}
	return n
}

func (n *newcomer) reported(became outcome, qty, price int64) {
	n.became = became
	if became != rejected && (qty != n.qty || price != n.price) {
		n.wrong = fmt.Errorf("%s has ordered %d at %d, and gets a report of %d at %d", n.name, n.qty, n.price, qty, price)
	}
}

func (r *referenceRun) newFIXNewcomer() *newcomer {
	n, file, sent := &newcomer{name: r.session}, r.cluster.Describe(), 0
	c := client.New(client.Options{
		Credentials: client.Credentials{Sender: r.sender, Target: cluster.Target, Password: newcomerPassword},
		Addresses:   file.Addresses(cluster.Replica.FIXAddress),
		OnReceived: func(_ *fix.Initiator, m *fix.Received, _ int64) {
			if m.Is("8") && !m.Duplicate {
				n.reported(map[byte]outcome{'0': accepted, '8': rejected, '4': cancelled}[m.ExecType], m.OrderQty, m.Price)
			}
		},
	})
	n.up, n.locked = c.Up, c.Locked
	n.buy = func(now int64) {
		sent++
		c.Initiator.NewOrderSingle(now, &fix.Order{
			ClOrdID: []byte("order-" + strconv.Itoa(sent)), Symbol: []byte(r.instrument), TIF: book.GoodTillCancel, Qty: n.qty, Price: n.price,
		})
	}
	return n.run(r, c.Run)
}

func (r *referenceRun) newOUCHNewcomer() *newcomer {
	n, file := &newcomer{name: r.account}, r.cluster.Describe()
	c := client.NewOUCH(client.Options{
		Credentials: client.Credentials{Username: r.account, Password: newcomerPassword},
		Addresses:   file.Addresses(cluster.Replica.OUCHAddress),
		OnReport: func(_ *ouch.Initiator, _ uint64, m *ouch.Report, _ int64) {
			switch m.Type {
			case ouch.Accepted:
				n.reported(accepted, int64(m.Quantity), int64(m.Price))
			case ouch.Canceled:
				n.reported(cancelled, int64(m.Quantity), n.price)
			case ouch.Rejected:
				n.became = rejected
			}
		},
	})
	n.up, n.locked = c.Up, c.Locked
	n.buy = func(now int64) {
		q := client.OUCHOrder(ouch.EnterOrder, n.name, uint32(n.qty), uint64(n.price))
		q.Symbol, q.Side = ouch.MakeSymbol(r.symbol), ouch.SideBuy
		_, n.wrong = c.Initiator.Send(now, &q)
	}
	return n.run(r, c.Run)
}

// order is a step that waits for the newcomer's logon, sends an order, and awaits its answer.
func (r *referenceRun) order(n *newcomer, qty, price int64, want outcome) func() error {
	return func() error {
		if err := r.wait(r.ctx, n.up, n.name+" was added, and cannot log on"); err != nil {
			return err
		}
		n.locked(func(now int64) {
			n.qty, n.price, n.became = qty, price, ""
			n.buy(now)
		})
		return r.await(n, want)()
	}
}

// await is a step that waits until something has happened to a newcomer.
func (r *referenceRun) await(n *newcomer, want outcome) func() error {
	return func() (wrong error) {
		var became outcome
		if !wait.Until(r.ctx, func() bool {
			n.locked(func(int64) { became, wrong = n.became, n.wrong })
			return wrong != nil || became == want || want == shutOut && !n.up()
		}) {
			return fmt.Errorf("%s does not %s (its last report: %q): %w", n.name, want, became, r.ctx.Err())
		}
		return wrong
	}
}
