package book

import (
	"iter"
	"unsafe"

	"exchange/book/internal/sorted"
	"exchange/book/internal/state"
)

// A REST client may keep no state of its own, and ask the exchange for its orders and fills. So the
// market keeps a list of them for each web (REST) session, which is called a blotter. A blotter has
// all open orders of its session, and the newest ended orders and fills, also from earlier days.
// The market updates it from the session's reports (blotters.note).

const (
	// KeptWebOrders and KeptWebFills limit the ended orders and the fills that the market keeps for
	// all REST sessions together. Above a limit, the session with the most entries loses its oldest
	// ones.
	KeptWebOrders = 1 << 17
	KeptWebFills  = 1 << 17
	// droppedAtOnce is the most ended orders or fills that a session loses at a time. They are
	// dropped in batches, so that the market seldom has to search for the session with the most
	// entries.
	droppedAtOnce = 32
)

// WebOrder is an order as the market keeps it for the queries of a REST session. Its prices,
// quantities and values are in the units of the instrument's Decimals, so a new tick or lot size
// does not change them. Its times are in ns since the Unix epoch, and are 0 if they do not apply or
// have not happened yet.
//
// Snapshots store the bytes of the fields before Fee unchanged, so the layout is fixed.
type WebOrder struct {
	ID                                uint64
	Created, Triggered, Ended, Expire int64
	Price, StopPrice, Qty, Display    int64
	// Cum is the filled quantity, and Value is the total value of the fills. Funds is the client's
	// limit on that value, or 0 if there is none.
	Cum, Value, Funds int64
	ClientID          ClientID
	Instrument        uint16
	Side              Side
	Type              OrderType
	TIF               TimeInForce
	Conditions        Conditions
	SelfTrade         SelfTrade
	// Reason says why the order was cancelled, if it was.
	Reason Reason
	// Fee is the total fee of the order's fills, in the units of Decimals.Fee.
	Fee int64
	// Account is empty if the order has none.
	Account ClientID
}

// Repriced is a bit in the Conditions of a WebOrder. It says that an amendment may have changed
// the prices with which the order was entered.
const Repriced Conditions = 1 << 6

// WebFill is a fill as the market keeps it for the queries of a REST session. It has the same units
// as a WebOrder. If its trade is cancelled, the market drops the fill.
type WebFill struct {
	Match, OrderID   uint64
	Time, Price, Qty int64
	Instrument       uint16
	Side             Side
	Resting          bool
	spare            uint32 // always 0; replaces padding, whose bytes would be undefined in a snapshot
	Fee              int64
	Account          ClientID
}

// key returns the fill's sort key, which WebFills calls its position. The match number alone is not
// unique, because a participant may be on both sides of a trade.
func (f *WebFill) key() uint64 { return 2*f.Match + state.Flag(!f.Resting) }

type blotter struct {
	open, ended sorted.List[WebOrder] // sorted by order id
	endings     []uint64              // the order ids of the ended orders, in the sequence in which they ended
	fills       sorted.List[WebFill]
	named       map[ClientID]uint64 // maps client order ids to order ids; not stored in snapshots
	horizon     WebHorizon
}

func (b *blotter) len() int { return b.open.Len() + b.ended.Len() + b.fills.Len() }

// blotters holds each REST session's list of orders and fills, which is called its blotter.
type blotters struct {
	of                 []*blotter     // indexed by session number; nil if the session has no blotter
	open, ended, fills int            // the counts in all blotters together
	watcher            BlotterWatcher // may be nil
	hasAccounts        bool           // true once any REST order has had an account
}

// noBlotter is the empty list of orders and fills that blotters.read returns for a session that has
// none. It must never be changed.
var noBlotter blotter

func (all *blotters) read(session uint16) *blotter {
	if int(session) < len(all.of) && all.of[session] != nil {
		return all.of[session]
	}
	return &noBlotter
}

// write returns a session's blotter, and creates it if necessary.
func (all *blotters) write(session uint16) *blotter {
	for len(all.of) <= int(session) {
		all.of = append(all.of, nil)
	}
	if all.of[session] == nil {
		all.of[session] = &blotter{named: map[ClientID]uint64{}}
	}
	return all.of[session]
}

// clear drops a session's orders and fills, so that the next user of the session or of its number
// cannot see them.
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

// order implements Market.WebOrder.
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

// changesBlotter reports whether a report of the given kind changes a REST session's list of orders
// and fills.
func changesBlotter(k EventKind) bool { return isDropCopied(k) && k != Rejected }

// note updates a REST session's list of orders and fills with the report e. c is the command that
// caused the report, and u has the units of the report's instrument.
func (all *blotters) note(e *Event, c *Command, u units, details *DetailsTable) {
	b := all.write(e.Session)
	if e.Kind == Accepted {
		b.open.Insert(e.OrderID, &WebOrder{ID: e.OrderID, Created: e.Time, Expire: c.Expire, Price: e.Price * u.tick,
			StopPrice: e.StopPrice * u.tick, Qty: e.Qty * u.lot, Display: c.Display * u.lot, Funds: int64(c.Funds()),
			ClientID: e.ClientID, Instrument: e.Instrument, Side: e.Side, Type: e.Type, TIF: e.TIF, Conditions: e.Conditions,
			SelfTrade: c.SelfTrade, Account: details.accountOfReport(e)})
		b.named[e.ClientID] = e.OrderID
		all.open++
		return
	}
	fill := WebFill{Match: e.Match, OrderID: e.OrderID, Time: e.Time, Instrument: e.Instrument, Side: e.Side,
		Resting: e.Resting}
	o := b.find(e.OrderID)
	if o != nil {
		fill.Account = o.Account
	} else {
		fill.Account = details.accountOfReport(e)
	}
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
	if all.watcher != nil && fill.Qty != 0 {
		all.notifyFill(e.Session, fill, o)
	}
	if o == nil {
		return // the event cancels or corrects a trade of an order that the blotter has already dropped
	}
	o.Cum, o.Value, o.Fee = o.Cum+fill.Qty, o.Value+fill.Price*fill.Qty, o.Fee+fill.Fee
	if o.Ended != 0 {
		return
	}
	o.Qty = e.Qty * u.lot
	switch {
	case e.Kind == Replaced:
		o.Price, o.StopPrice = e.Price*u.tick, e.StopPrice*u.tick
		o.Conditions |= Repriced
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

// notifyFill passes a fill to the watcher. It takes the fill by value, so that the fill escapes to
// the heap only in a market that has a watcher.
func (all *blotters) notifyFill(session uint16, f WebFill, o *WebOrder) {
	all.watcher.Filled(session, &f, o == nil || o.Ended != 0)
}

// end moves an order from the open to the ended orders of b. If all sessions together then have
// more than KeptWebOrders ended orders, the session with the most loses its oldest ones.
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
		b.endings = b.endings[1:]
		all.ended--
	}
}

// addFill adds a fill to b. If all sessions together then have more than KeptWebFills fills, the
// session with the most loses its oldest ones.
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

// removeFill removes the fill of a cancelled trade. It tries both values of Resting, because the
// cancel of an old trade does not know which order was resting.
func (all *blotters) removeFill(b *blotter, f WebFill) {
	for _, f.Resting = range [...]bool{true, false} {
		if kept := b.fills.Find(f.key()); kept != nil && kept.Side == f.Side {
			b.fills.Delete(f.key())
			all.fills--
		}
	}
}

// fullest returns the blotter for which count is highest. If several have the same count, it
// returns the first.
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

// snapshotBytes estimates the size of the blotters' snapshot section.
func (all *blotters) snapshotBytes() int {
	return (all.open+all.ended)*int(unsafe.Sizeof(WebOrder{})) + 8*all.ended + all.fills*int(unsafe.Sizeof(WebFill{}))
}

// section returns the snapshot section of the blotters. The section is large, so the state hash
// skips it and uses the method hash instead.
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

// codeFees writes or reads the Fee of each order and fill, which blotters.code leaves out. It must
// run after blotters.code.
func (all *blotters) codeFees(c *state.Codec) {
	for _, b := range all.of {
		if b != nil {
			b.open.CodeAddedWords(c)
			b.ended.CodeAddedWords(c)
			b.fills.CodeAddedWords(c)
		}
	}
}

// accountsSection returns the snapshot section with the Account of each order and fill. It must
// come after the blotters' own section. The method hash covers the accounts.
func (all *blotters) accountsSection() state.Section {
	return state.Section{Name: "web accounts", Empty: !all.hasAccounts, Large: true, Code: func(c *state.Codec) {
		c.Values(&all.hasAccounts)
		for _, b := range all.of {
			if b != nil {
				b.open.CodeLabels(c)
				b.ended.CodeLabels(c)
				b.fills.CodeLabels(c)
			}
		}
	}}
}

// hash adds the blotters to the hash h. If stop returns true, it gives up, and ok is false.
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
