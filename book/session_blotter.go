package book

import (
	"iter"
	"unsafe"

	"exchange/book/internal/sorted"
	"exchange/book/internal/state"
)

// A web client keeps no state of its own, and asks for its orders and fills. So the market keeps a
// blotter of each web session, over days. It follows from the session's reports, and has all open
// orders, and the newest ended orders and fills.

const (
	// KeptWebOrders and KeptWebFills bound the ended orders and the fills of all blotters together.
	// Beyond them the oldest go, of the blotter that has most.
	KeptWebOrders = 1 << 17
	KeptWebFills  = 1 << 17
	// droppedAtOnce makes the search for that blotter rare.
	droppedAtOnce = 32
)

// WebOrder is an order of a blotter. Prices, quantities and values are in the units of the
// instrument's Decimals, so a new tick or lot does not change them. Times are ns since the Unix
// epoch; 0: not yet, or never. Snapshots have a WebOrder as it lies in memory, up to its Fee.
type WebOrder struct {
	ID                                uint64
	Created, Triggered, Ended, Expire int64
	Price, StopPrice, Qty, Display    int64
	// Cum is what is filled, for the sum Value. Funds bounds that sum; 0: nothing does.
	Cum, Value, Funds int64
	ClientID          ClientID
	Instrument        uint16
	Side              Side
	Type              OrderType
	TIF               TimeInForce
	Conditions        Conditions
	SelfTrade         SelfTrade
	// Reason is why the order was cancelled.
	Reason Reason
	// Fee is the sum of the fees of its fills, in the units of Decimals.Fee.
	Fee int64
}

// WebFill is a fill of a blotter, in the units of a WebOrder. A cancelled trade leaves the blotter.
type WebFill struct {
	Match, OrderID   uint64
	Time, Price, Qty int64
	Instrument       uint16
	Side             Side
	Resting          bool
	spare            uint32 // in the place of padding, which would have any bytes
	Fee              int64
}

// key orders the fills. A participant may be on both sides of a trade.
func (f *WebFill) key() uint64 { return 2*f.Match + state.Flag(!f.Resting) }

type blotter struct {
	open, ended sorted.List[WebOrder] // by ID
	endings     []uint64              // the ids of ended, in the order in which they ended
	fills       sorted.List[WebFill]
	named       map[ClientID]uint64 // the ids of the orders; derived
	horizon     WebHorizon
}

func (b *blotter) len() int { return b.open.Len() + b.ended.Len() + b.fills.Len() }

// blotters are those of all web sessions.
type blotters struct {
	of                 []*blotter     // by session; nil: it has none
	open, ended, fills int            // in all of them
	watcher            BlotterWatcher // nil: there is none
}

// noBlotter is that of a session without orders. It stays empty.
var noBlotter blotter

func (all *blotters) read(session uint16) *blotter {
	if int(session) < len(all.of) && all.of[session] != nil {
		return all.of[session]
	}
	return &noBlotter
}

func (all *blotters) write(session uint16) *blotter {
	for len(all.of) <= int(session) {
		all.of = append(all.of, nil)
	}
	if all.of[session] == nil {
		all.of[session] = &blotter{named: map[ClientID]uint64{}}
	}
	return all.of[session]
}

// clear empties the blotter of a number that goes to another participant.
func (all *blotters) clear(session uint16) {
	b := all.write(session)
	all.open, all.ended, all.fills = all.open-b.open.Len(), all.ended-b.ended.Len(), all.fills-b.fills.Len()
	all.of[session] = nil
}

func (b *blotter) find(id uint64) *WebOrder {
	if o := b.open.Find(id); o != nil {
		return o
	}
	return b.ended.Find(id)
}

// order, ordersFrom and fillsFrom answer WebOrder, WebOrders and WebFills.
func (all *blotters) order(session uint16, id uint64, name *ClientID) *WebOrder {
	b := all.read(session)
	if id == 0 {
		id = b.named[*name]
	}
	return b.find(id)
}

func (all *blotters) ordersFrom(session uint16, ended, above bool, id uint64) iter.Seq2[uint64, *WebOrder] {
	b := all.read(session)
	if ended {
		return from(&b.ended, above, id)
	}
	return from(&b.open, above, id)
}

func (all *blotters) fillsFrom(session uint16, above bool, position uint64) iter.Seq2[uint64, *WebFill] {
	return from(&all.read(session).fills, above, position)
}

func from[T any](l *sorted.List[T], above bool, key uint64) iter.Seq2[uint64, *T] {
	if above {
		return l.Above(key)
	}
	return l.Below(key)
}

// changesBlotter reports whether reports of a kind change a blotter.
func changesBlotter(k EventKind) bool { return copied(k) && k != Rejected }

// note takes such a report into its session's blotter. c is the command that has caused it, and u
// are the units of its instrument.
func (all *blotters) note(e *Event, c *Command, u units) {
	b := all.write(e.Session)
	if e.Kind == Accepted {
		b.open.Insert(e.OrderID, &WebOrder{ID: e.OrderID, Created: e.Time, Expire: c.Expire, Price: e.Price * u.tick,
			StopPrice: e.StopPrice * u.tick, Qty: e.Qty * u.lot, Display: c.Display * u.lot, Funds: int64(c.Funds()),
			ClientID: e.ClientID, Instrument: e.Instrument, Side: e.Side, Type: e.Type, TIF: e.TIF, Conditions: e.Conditions,
			SelfTrade: c.SelfTrade})
		b.named[e.ClientID] = e.OrderID
		all.open++
		return
	}
	fill := WebFill{Match: e.Match, OrderID: e.OrderID, Time: e.Time, Instrument: e.Instrument, Side: e.Side, Resting: e.Resting}
	switch e.Kind {
	case Filled:
		fill.Price, fill.Qty = e.LastPrice*u.tick, e.LastQty*u.lot
		fill.Fee = e.Fee
		all.addFill(b, &fill)
	case TradeCancelled:
		fill.Price, fill.Qty = e.LastPrice*u.tick, -e.LastQty*u.lot
		fill.Fee = -e.Fee
		all.removeFill(b, fill)
	}
	o := b.find(e.OrderID)
	if all.watcher != nil && fill.Qty != 0 {
		all.tellFill(e.Session, fill, o)
	}
	if o == nil {
		return // a trade is cancelled whose order has left the blotter
	}
	o.Cum, o.Value, o.Fee = o.Cum+fill.Qty, o.Value+fill.Price*fill.Qty, o.Fee+fill.Fee
	if o.Ended != 0 {
		return
	}
	o.Qty = e.Qty * u.lot
	switch {
	case e.Kind == Triggered:
		o.Triggered = e.Time
	case e.Leaves == 0:
		o.Ended, o.Reason = max(e.Time, 1), e.Reason
		if all.watcher != nil {
			all.watcher.Ended(e.Session, o)
		}
		all.end(b, *o)
	}
}

// tellFill takes the fill as a value, so that only a watched market allocates it.
func (all *blotters) tellFill(session uint16, f WebFill, o *WebOrder) {
	all.watcher.Filled(session, &f, o == nil || o.Ended != 0)
}

func (all *blotters) end(b *blotter, o WebOrder) {
	b.open.Delete(o.ID)
	b.ended.Insert(o.ID, &o)
	b.endings = append(b.endings, o.ID)
	all.open, all.ended = all.open-1, all.ended+1
	if all.ended <= KeptWebOrders {
		return
	}
	b = all.fullest(func(b *blotter) int { return b.ended.Len() })
	for range min(droppedAtOnce, len(b.endings)) {
		id := b.endings[0]
		delete(b.named, b.ended.Find(id).ClientID)
		b.horizon.dropOrder(b.ended.Find(id))
		b.ended.Delete(id)
		b.endings, all.ended = b.endings[1:], all.ended-1
	}
}

func (all *blotters) addFill(b *blotter, f *WebFill) {
	b.fills.Insert(f.key(), f)
	all.fills++
	if all.fills <= KeptWebFills {
		return
	}
	b = all.fullest(func(b *blotter) int { return b.fills.Len() })
	for range droppedAtOnce {
		for oldest := range b.fills.Above(0) {
			b.horizon.dropFill(b.fills.Find(oldest))
			b.fills.Delete(oldest)
			all.fills--
			break
		}
	}
}

// removeFill removes a fill whichever side has rested: the cancel of an old trade does not know.
func (all *blotters) removeFill(b *blotter, f WebFill) {
	for _, f.Resting = range [...]bool{true, false} {
		if kept := b.fills.Find(f.key()); kept != nil && kept.Side == f.Side {
			b.fills.Delete(f.key())
			all.fills--
		}
	}
}

// fullest returns the first blotter that has most of something.
func (all *blotters) fullest(count func(*blotter) int) *blotter {
	fullest := &noBlotter
	for _, b := range all.of {
		if b != nil && count(b) > count(fullest) {
			fullest = b
		}
	}
	return fullest
}

func (all *blotters) empty() bool { return all.open+all.ended+all.fills == 0 }

// snapshotBytes is about what the section takes.
func (all *blotters) snapshotBytes() int {
	return (all.open+all.ended)*int(unsafe.Sizeof(WebOrder{})) + 8*all.ended + all.fills*int(unsafe.Sizeof(WebFill{}))
}

// section returns the blotters' section of a snapshot. It is large, so hash takes its place in the
// state's hash.
func (all *blotters) section(sessions, instruments int) state.Section {
	return state.Section{Name: "blotters", Empty: all.empty(), Large: true,
		Code: func(c *state.Codec) { all.code(c, sessions, instruments) }}
}

func (all *blotters) code(c *state.Codec, sessions, instruments int) {
	for number := range state.Each[uint16](c, sessions, sessions, "blotters") {
		b := all.read(uint16(number))
		if state.Count[uint8](c, int(state.Flag(b.len() > 0))) == 0 {
			continue
		} else if c.Reading {
			b = all.write(uint16(number))
		}
		orderID := func(o *WebOrder) uint64 {
			b.named[o.ClientID] = o.ID
			return o.ID * state.Flag(int(o.Instrument) <= instruments)
		}
		b.open.Code(c, "open web orders", orderID)
		b.ended.Code(c, "ended web orders", orderID)
		b.fills.Code(c, "web fills", func(f *WebFill) uint64 {
			return f.key() * state.Flag(int(f.Instrument) <= instruments && f.spare == 0)
		})
		for i := range b.ended.Len() {
			state.Value(c, state.Element(c, &b.endings, i))
			if c.Reading && b.ended.Find(b.endings[i]) == nil {
				c.Fail("web order %d has not ended", b.endings[i])
			}
		}
		if c.Reading {
			all.open, all.ended, all.fills = all.open+b.open.Len(), all.ended+b.ended.Len(), all.fills+b.fills.Len()
		}
	}
}

// codeFees writes or reads the Fee of each order and fill, after code.
func (all *blotters) codeFees(c *state.Codec) {
	for _, b := range all.of {
		if b != nil {
			b.open.CodeLastWords(c)
			b.ended.CodeLastWords(c)
			b.fills.CodeLastWords(c)
		}
	}
}

// hash takes the blotters into a rolling hash; ok is false if stop said so.
func (all *blotters) hash(h uint64, stop func() bool) (_ uint64, ok bool) {
	for session, b := range all.of {
		if b != nil && b.len() > 0 {
			h = state.HashWords(state.HashWords(h, uint64(session)), b.endings...)
			if !b.open.Hash(&h, stop) || !b.ended.Hash(&h, stop) || !b.fills.Hash(&h, stop) {
				return 0, false
			}
		}
	}
	return h, true
}
