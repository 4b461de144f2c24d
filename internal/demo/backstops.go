package demo

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/client/rest"
	"exchange/internal/cluster"
	"exchange/internal/demo/market"
	"exchange/internal/fixedpoint"
	"exchange/internal/reference"
)

// The backstops of generated flows are good-till-cancelled orders, so they outlast a halt, a close,
// a new day and the end of a lesson. OUCH has no such orders, so they are entered over REST. They
// are the only REST orders of the flows' participant.

// backstopKeeper moves the backstops of one instrument. It reads the open orders before each move,
// so it also finds those of an earlier lesson, and those whose answer was lost.
type backstopKeeper struct {
	client   *rest.Client
	symbol   string
	listedID string // the product id that follows from the market file
	decimals book.Decimals
	product  string   // empty until the first move has looked it up
	standing [2]int64 // the prices of the backstops in the book, by side; 0: none
}

var restSides = [2]string{book.Buy: "buy", book.Sell: "sell"}

// playerClient returns a REST client with the key of the flows' participant.
func (r *round) playerClient() *rest.Client {
	var urls []string
	for _, replica := range slices.Backward(r.file.Replicas) { // the last is least likely to be killed
		urls = append(urls, "http://"+replica.HTTP)
	}
	return rest.New(rest.KeyOf(r.cluster.KeyOf(cluster.PlayerFirm)), urls...)
}

// addPlayerKey gives the flows' participant its key, if a flow needs it.
func (r *round) addPlayerKey(flow *market.Flow) error {
	key := r.cluster.KeyOf(cluster.PlayerFirm)
	if !flow.HasBackstops() || r.opening.hasKey(key) {
		return nil
	}
	return r.twice(func() error { return r.cluster.AddKey(key) })
}

// move is play.Options.MoveBackstops.
func (k *backstopKeeper) move(ctx context.Context, prices [2]int64, qty int64) ([2]int64, error) {
	open, err := k.readOpen(ctx)
	if err != nil {
		return k.standing, err
	}
	// The side that retreats moves first, so that a new backstop never meets the other old one.
	sides := []book.Side{book.Buy, book.Sell}
	if prices[book.Sell] > k.standing[book.Sell] {
		slices.Reverse(sides)
	}
	for _, side := range sides {
		err = cmp.Or(err, k.moveSide(ctx, side, prices[side], qty, open[side]))
	}
	return k.standing, err
}

// readOpen returns the backstops in the book by side, the newest first, and notes their prices.
func (k *backstopKeeper) readOpen(ctx context.Context) (open [2][]rest.Order, err error) {
	err = k.findProduct(ctx)
	if err != nil {
		return open, err
	}
	orders, err := k.client.Orders(ctx, url.Values{"product_id": {k.product}})
	if err != nil {
		return open, err
	}
	k.standing = [2]int64{}
	for _, o := range orders {
		side := slices.Index(restSides[:], o.Side)
		if len(open[side]) == 0 {
			k.standing[side], _ = fixedpoint.Parse([]byte(o.Price), k.decimals.Price())
		}
		open[side] = append(open[side], o)
	}
	return open, nil
}

// findProduct prefers the id that follows from the file, because REST names no symbol for a plain
// instrument, and ABC and ABC-EUR have the same base currency. The search is for a symbol that REST
// has escaped.
func (k *backstopKeeper) findProduct(ctx context.Context) error {
	if k.product != "" {
		return nil
	}
	symbols, err := productsOf(ctx, k.client)
	if _, listed := symbols[k.listedID]; listed {
		k.product = k.listedID
		return nil
	}
	for id, symbol := range symbols {
		if symbol == k.symbol || id == k.symbol {
			k.product = id
			return nil
		}
	}
	return cmp.Or(err, fmt.Errorf("REST has no product for %s", k.symbol))
}

// moveSide cancels a side's old backstops only after the market has accepted the new one.
func (k *backstopKeeper) moveSide(ctx context.Context, side book.Side, price, qty int64, old []rest.Order) error {
	if k.standing[side] == price && tidy(old[0].FilledSize) == "" {
		old = old[1:]
	} else if err := k.enter(ctx, side, price, qty); err != nil {
		return err
	}
	for _, o := range old {
		err := k.client.Cancel(ctx, o.ID)
		if err != nil {
			return err
		}
	}
	return nil
}

func (k *backstopKeeper) enter(ctx context.Context, side book.Side, price, qty int64) error {
	after := k.standing
	after[side] = price
	if after[book.Sell] != 0 && after[book.Buy] >= after[book.Sell] {
		return fmt.Errorf("the %s backstop would trade with the other one", restSides[side])
	}
	// If the backstop meets one of the flow's quotes, the mode co cancels that quote.
	_, err := k.client.Create(ctx, rest.NewOrder{ProductID: k.product, Side: restSides[side], TimeInForce: "GTC",
		STP: "co", Price: fixedpoint.Format(price, k.decimals.Price(), 0),
		Size: fixedpoint.Format(qty, k.decimals.Quantity(), 0)})
	if err == nil {
		k.standing = after
	}
	return err
}

// dropBackstops cancels those backstops of the last demo that no flow will move, and those of an
// instrument with a new reference price. The others stay, because a halted or closed instrument
// would refuse new ones.
func (c *changes) dropBackstops(planned []admin.Change) error {
	if !c.now.hasKey(c.cluster.KeyOf(cluster.PlayerFirm)) {
		return nil
	}
	kept := map[string]bool{}
	for i, flow := range c.market.Flows {
		if flow.HasBackstops() && c.now.hasLogin(c.applied.Entry(market.AccountKey(c.logons.Flows[i]))) {
			kept[flow.Symbol] = true
		}
	}
	isPrice := func(s reference.SettingChange) bool { return s.Key == "reference_price" }
	for _, change := range planned {
		if slices.ContainsFunc(change.Settings, isPrice) {
			delete(kept, change.Name)
		}
	}
	for _, in := range c.now.Entries(reference.Instrument) {
		if kept[in.Name] {
			continue
		}
		_, err := c.perform("/v1/cancel-orders", url.Values{"participant": {cluster.PlayerFirm}, "symbol": {in.Name}})
		if err != nil {
			return fmt.Errorf("the backstops of %s: %w", in.Name, err)
		}
	}
	return nil
}
