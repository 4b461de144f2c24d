package play

import (
	"maps"
	"slices"

	"exchange/book"
	"exchange/internal/lab/orderflow"
	"exchange/ouch"
)

// Result counts what a player has done. Without other traders, the first six fields equal those of
// `exchange replay`, whose rejected requests are Gone and Rejected together.
type Result struct {
	// Orders counts the flow's orders, cancels and replacements.
	Orders   int `json:"orders"`
	Accepted int `json:"accepted"`
	Trades   int `json:"trades"`
	// Volume is in lots.
	Volume  uint64 `json:"volume"`
	Resting int    `json:"resting"`
	// TradeHash covers the trades in which the flow has both sides.
	TradeHash string `json:"trade_hash"`
	// WithOthers counts those of the Trades that have another trader on one side.
	WithOthers       int    `json:"trades_with_others"`
	VolumeWithOthers uint64 `json:"volume_with_others"`
	// RecordedTrades and RecordedVolume are the file's trades of displayed orders outside auctions,
	// as far as it was played. An order-flow file has none.
	RecordedTrades int    `json:"recorded_trades"`
	RecordedVolume uint64 `json:"recorded_volume"`
	// Stale counts the orders that were cancelled because a later line proved them gone.
	Stale int `json:"stale"`
	// Gone counts the cancels, reductions and replacements of orders that had ended.
	Gone        int            `json:"gone"`
	Rejected    int            `json:"rejected"`
	RejectedFor map[string]int `json:"rejected_for"`
	// Unknown counts the file's messages about orders that it has not added, and Hidden its trades
	// of hidden orders and auctions. Neither is played.
	Unknown int `json:"unknown"`
	Hidden  int `json:"hidden"`
	// Loops counts the times that the file has begun again.
	Loops       int     `json:"loops"`
	Reconnected int     `json:"reconnected"`
	Seconds     float64 `json:"seconds"`
	// Warnings has a sentence for each large difference between the replay and its file.
	Warnings []string `json:"warnings"`
}

// order is an order that was sent and has not ended.
type order struct {
	id         uint64
	number     uint32 // UserRefNum
	instrument int
	side       book.Side
	market     bool
	price      int64
	// total is the quantity less the reductions that were sent. open and executed follow the
	// reports.
	total, open, executed int64
	// aimed is the quantity of the recorded executions of the order that were sent.
	aimed int64
	// asked counts the flow's cancels and reductions that are under way.
	asked int
}

// crosses reports whether an order that comes in could trade with a resting one.
func (o *order) crosses(resting *order) bool {
	return o.instrument == resting.instrument && o.side != resting.side &&
		(o.market || o.price == resting.price || o.price > resting.price == (o.side == book.Buy))
}

// orders follows the reports of a player's account.
type orders struct {
	instruments []Instrument
	byID        map[uint64]*order
	byNumber    map[uint32]*order
	// entering has the orders whose executions may still be on the way, the oldest first.
	entering []*order
	result   Result
	hash     orderflow.TradeHash
	// half is the last execution, until the report of the trade's other side has come.
	half struct {
		match uint64
		id    uint64
	}
}

func newOrders(instruments []Instrument) orders {
	return orders{instruments: instruments, byID: map[uint64]*order{}, byNumber: map[uint32]*order{},
		hash: orderflow.NewTradeHash(), result: Result{RejectedFor: map[string]int{}}}
}

func (b *orders) sent(o *order) {
	b.byID[o.id], b.byNumber[o.number], b.entering = o, o, append(b.entering, o)
}

// live returns the order with an id, unless it is known to have ended when the next request comes.
func (b *orders) live(id uint64) *order {
	if o := b.byID[id]; o != nil && o.total > o.executed {
		return o
	}
	return nil
}

// inDoubt reports whether a request that is under way may execute the order.
func (b *orders) inDoubt(o *order) bool {
	return slices.ContainsFunc(b.entering, func(other *order) bool { return other == o || other.crosses(o) })
}

// filled returns how much of an order is executed when the next request reaches the market. If
// nothing has disturbed the replay, the file says so. Otherwise only the reports do, and known is
// false while some may be on the way.
func (b *orders) filled(o *order) (qty int64, known bool) {
	if b.result.WithOthers == 0 && b.result.Rejected == 0 {
		return max(o.aimed, o.executed), true
	}
	return o.executed, !b.inDoubt(o)
}

func (b *orders) reject(reason string) {
	b.result.Rejected++
	b.result.RejectedFor[reason]++
}

func (b *orders) take(r *ouch.Report) {
	o := b.byNumber[r.UserRefNum]
	if o == nil {
		return
	}
	switch r.Type {
	case ouch.Accepted:
		b.result.Accepted++
		b.answered(o)
	case ouch.Rejected:
		b.reject(marketReason(r.RejectReason))
		b.answered(o)
		o.open = 0
	case ouch.Executed:
		if r.Liquidity != ouch.CorrectedTrade {
			o.open, o.executed = o.open-int64(r.Quantity), o.executed+int64(r.Quantity)
			b.executed(o, r)
		}
	case ouch.Canceled, ouch.AIQCanceled:
		o.open -= int64(r.Quantity)
		if r.Reason == byte(ouch.CanceledByUser) {
			o.asked = max(o.asked-1, 0)
		}
	case ouch.CancelReject:
		o.asked = max(o.asked-1, 0)
		b.reject("the order cannot be cancelled while the instrument's auction is in progress")
	}
	if o.open <= 0 {
		b.end(o)
	}
}

// answered notes that all reports of the orders before this one have come.
func (b *orders) answered(o *order) {
	for len(b.entering) > 0 && b.entering[0].number < o.number {
		b.entering = b.entering[1:]
	}
}

// end forgets an order. The exchange does not answer the requests about it that are under way.
func (b *orders) end(o *order) {
	b.result.Gone += o.asked
	delete(b.byNumber, o.number)
	if b.byID[o.id] == o {
		delete(b.byID, o.id)
	}
}

// executed counts a trade at its first report, as one with another trader. If the flow has both
// sides, the next report has the same match number.
func (b *orders) executed(o *order, r *ouch.Report) {
	in := &b.instruments[o.instrument]
	lots := uint64(r.Quantity) / uint64(in.Lot)
	if r.Match != b.half.match {
		b.result.Trades++
		b.result.WithOthers++
		b.result.Volume += lots
		b.result.VolumeWithOthers += lots
		b.half.match, b.half.id = r.Match, o.id
		return
	}
	resting, incoming := b.half.id, o.id
	if r.Liquidity == ouch.AddedLiquidity {
		resting, incoming = incoming, resting
	}
	b.result.WithOthers--
	b.result.VolumeWithOthers -= lots
	b.hash.Add(resting, incoming, r.Price/uint64(in.Tick), lots)
}

func (b *orders) snapshot() Result {
	r := b.result
	r.Resting, r.TradeHash, r.RejectedFor = len(b.byNumber), b.hash.String(), maps.Clone(r.RejectedFor)
	return r
}
