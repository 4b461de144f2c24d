package ledger

import (
	"exchange/book"
	"exchange/internal/records"
)

// collector makes items of what a replayed market does. They wait here until the maker passes many
// of them to the readers at once.
type collector struct {
	market *book.Market
	// on is false for the entries between the replay's base and the first one that is needed.
	on bool
	// earlierOrders is the last order id before the present segment.
	earlierOrders uint64
	// lastRow is needed because a command with many events comes in several steps.
	lastRow place
	// session is the day of the last step.
	session string

	keys  []key
	items []byte // one for each key
	data  []byte
}

func (c *collector) clear() { c.keys, c.items = c.keys[:0], c.items[:0] }

func (c *collector) add(k key, at place, time int64, data []byte) {
	c.keys = append(c.keys, k)
	c.items = appendItem(c.items, at, time, data)
}

func (c *collector) ownerOf(l list, participant uint16) owner {
	return owner{l, c.market.Participant(participant), book.AccountsOf(c.market).Since(participant)}
}

// step takes the rows of a command.
func (c *collector) step(s *records.Step) error {
	c.session = s.Session
	if !c.on {
		return nil
	}
	for made := range book.AccountsOf(s.Market).Rows() {
		at := place{made.Index, uint64(made.Part)}
		if c.lastRow.before(at) {
			c.lastRow = at
			c.addRow(at, Named(s.Market, made))
		}
	}
	return nil
}

func (c *collector) addRow(at place, r Row) {
	c.data = appendRow(c.data[:0], &r)
	k := key{owner{rows, r.Owner, book.AccountsOf(c.market).Since(r.Participant)}, class{Currency: r.Currency}}
	c.add(k, at, r.Time, c.data)
	if r.TransferID == "" {
		return
	}
	k.Owner.List, k.Class.Kind, k.Class.Negative = transfers, r.Kind, r.Amount.IsNegative()
	c.add(k, at, r.Time, c.data)
	k.Owner = owner{List: transfers}
	c.add(k, at, r.Time, c.data)
}

// Ended is that of book.BlotterWatcher.
func (c *collector) Ended(session uint16, o *book.WebOrder) {
	if !c.on {
		return
	}
	who := c.ownerOf(endedOrders, c.market.Session(session).Participant)
	c.add(key{who, class{Instrument: o.Instrument, Late: o.ID <= c.earlierOrders}}, place{o.ID, 0}, o.Created, orderBytes(o))
}

// Filled is that of book.BlotterWatcher.
func (c *collector) Filled(session uint16, f *book.WebFill, amends bool) {
	if !c.on {
		return
	}
	who := c.ownerOf(fills, c.market.Session(session).Participant)
	add := func(l list, of class, at place) {
		who.List = l
		c.add(key{who, of}, at, f.Time, fillBytes(f))
	}
	position := FillPosition(f)
	if f.Qty < 0 {
		add(cancels, class{}, place{f.Match, uint64(f.Side)})
	} else {
		add(fills, class{Instrument: f.Instrument}, place{position, 0})
		add(fillsOfOrders, class{Instrument: f.Instrument, Late: f.OrderID <= c.earlierOrders}, place{f.OrderID, position})
	}
	if amends {
		add(amendments, class{}, place{f.OrderID, c.market.Index()<<1 | bit(f.Qty > 0)})
	}
}

// FillPosition returns the position of a fill in its blotter, as book.Market.WebFills has it.
func FillPosition(f *book.WebFill) uint64 { return 2*f.Match + bit(!f.Resting) }

func bit(set bool) uint64 {
	if set {
		return 1
	}
	return 0
}
