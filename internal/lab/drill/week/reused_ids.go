package week

import (
	"context"
	"errors"
	"slices"
	"time"

	"exchange/internal/wait"
)

// A FIX client may use its ClOrdIDs again on each day. The market makers do so where the exchange
// could take today's request or order for yesterday's.

// pullWithDailyID quotes one instrument, and sends a mass cancel that has the same ClOrdID on each
// morning. It has no PossResend, which would make it a repeat of yesterday's request.
func (m *maker) pullWithDailyID(c *fixClient) {
	const id = massCancel + changed + "daily"
	pair := m.quotes[len(m.quotes)-2:]
	symbol := pair[0].in.symbol
	m.fill(pair)
	m.locked(func() { c.asked[id] = true })
	c.request("q", c.massCancelBody(id, symbol, 0))
	m.demandCancelled("a mass cancel with its daily ClOrdID", symbol, 0)
}

// inTransit is about how long a message takes to its gateway. A slower machine can miss a finding,
// but cannot cause one.
const inTransit = 5 * time.Millisecond

// reduceAboveRate enters a good-till order that cannot trade, and reduces it many times. It returns
// the order and the ClOrdIDs of the reductions. There are none if the order was rejected.
func (m *maker) reduceAboveRate(ctx context.Context) (o *order, ids []string, _ error) {
	c := m.line.(*fixClient)
	o = m.send(order{symbol: quiet.symbol, side: buy, timeInForce: tillCancelled, quantity: 3 * throttledBurst,
		price: quiet.tick})
	if err := m.answered(ctx); err != nil || o.refused {
		return o, nil, err
	}
	reduce := func() {
		c.reduce(o, o.price, o.quantity-1-int64(len(ids)))
		m.locked(func() { ids = append(ids, c.newest[o.id]) })
	}
	for range throttledBurst {
		reduce()
	}
	// A message within the rate must arrive while a reduction above the rate has no answer. So the
	// other replicas stand still for a moment. Any replica may have the maker's connection.
	for _, gateway := range m.w.cluster.Members() {
		if err := m.w.withOthersFrozen(gateway.ID, func() {
			for range throttledBurst / 3 {
				reduce()
			}
			wait.Sleep(ctx, time.Second/throttledRate+inTransit)
			c.ping(m.pings)
			wait.Sleep(ctx, inTransit)
		}); err != nil {
			return o, nil, err
		}
		if err := m.settle(ctx); err != nil {
			return o, nil, err
		}
	}
	return o, ids, nil
}

// withOthersFrozen calls do while only one replica runs, so that nothing is committed.
func (w *week) withOthersFrozen(running int, do func()) (err error) {
	for _, m := range w.cluster.Members() {
		if m.ID != running {
			_, failed := w.cluster.Pause(m.ID)
			defer func() { err = errors.Join(err, failed, w.cluster.Resume(m.ID)) }()
		}
	}
	do()
	return nil
}

// cancelAfterReuse gives the first ClOrdID of yesterday's order to a new order. Then it cancels
// yesterday's order by each of its later ClOrdIDs. None of these cancels may end the new order.
func (m *maker) cancelAfterReuse(ctx context.Context, old *order, ids []string) error {
	const attempts = 10 // The rate limit may reject the new order.
	for range attempts {
		o := m.send(order{symbol: old.symbol, side: old.side, timeInForce: forDay, quantity: 1, price: old.price,
			reuses: old.id})
		if err := m.answered(ctx); err != nil {
			return err
		}
		if !o.refused {
			break
		}
	}
	for _, id := range slices.Backward(ids) {
		m.line.(*fixClient).cancelBy(old, id)
	}
	m.demands = append(m.demands, demand{old, 0, "a cancel by yesterday's ClOrdID"})
	return nil
}
