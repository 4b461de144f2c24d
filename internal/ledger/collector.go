package ledger

import (
	"exchange/book"
	"exchange/internal/records"
)

// collector encodes the ledger rows, fills and ended orders of a replay as items. It buffers the
// items until the builder adds them to the active segment in one batch.
type collector struct {
	market *book.Market
	// enabled is false while the replay executes entries that already have a segment. A replay must
	// start at a snapshot, which may be older than the first entry that is needed.
	enabled bool
	// earlierOrders is the highest order id that was assigned before the active segment began.
	earlierOrders uint64
	// lastRow is the sort key of the last ledger row collected. It prevents duplicates when the
	// replay delivers one large command in several steps.
	lastRow sortKey
	// session names the trading day of the last replayed command.
	session string

	partitions []partition
	// items holds the encoded items back to back. The nth item belongs to partitions[n].
	items []byte
	data  []byte
}

func (c *collector) clear() { c.partitions, c.items = c.partitions[:0], c.items[:0] }

func (c *collector) add(k partition, at sortKey, time int64, data []byte) {
	c.partitions = append(c.partitions, k)
	c.items = appendItem(c.items, at, time, data)
}

func (c *collector) ownerOf(l list, participant uint16) owner {
	return owner{l, c.market.Participant(participant), book.AccountsOf(c.market).Since(participant)}
}

// step collects the ledger rows of a replayed command.
func (c *collector) step(s *records.Step) error {
	c.session = s.Session
	if !c.enabled {
		return nil
	}
	for made := range book.AccountsOf(s.Market).Rows() {
		at := sortKey{made.Index, uint64(made.Part)}
		if c.lastRow.before(at) {
			c.lastRow = at
			c.addRow(at, Named(s.Market, made))
		}
	}
	return nil
}

func (c *collector) addRow(at sortKey, r Row) {
	c.data = appendRow(c.data[:0], &r)
	k := partition{owner{rows, r.Owner, book.AccountsOf(c.market).Since(r.Participant)}, class{Currency: r.Currency}}
	c.add(k, at, r.Time, c.data)
	if r.TransferID == "" {
		return
	}
	k.Owner.List, k.Class.Kind, k.Class.Negative = transfers, r.Kind, r.Amount.IsNegative()
	c.add(k, at, r.Time, c.data)
	k.Owner = owner{List: transfers}
	c.add(k, at, r.Time, c.data)
}

// Ended collects an order that has just ended. It implements book.BlotterWatcher.
func (c *collector) Ended(session uint16, o *book.WebOrder) {
	if !c.enabled {
		return
	}
	who := c.ownerOf(endedOrders, c.market.Session(session).Participant)
	c.add(partition{who, class{Instrument: o.Instrument, Late: o.ID <= c.earlierOrders}}, sortKey{o.ID, 0}, o.Created, orderBytes(o))
}

// Filled collects a fill, or the cancel of a fill if the quantity is negative. It implements
// book.BlotterWatcher.
func (c *collector) Filled(session uint16, f *book.WebFill, amends bool) {
	if !c.enabled {
		return
	}
	who := c.ownerOf(fills, c.market.Session(session).Participant)
	add := func(l list, of class, at sortKey) {
		who.List = l
		c.add(partition{who, of}, at, f.Time, fillBytes(f))
	}
	position := FillPosition(f)
	if f.Qty < 0 {
		add(cancels, class{}, sortKey{f.Match, uint64(f.Side)})
	} else {
		add(fills, class{Instrument: f.Instrument}, sortKey{position, 0})
		add(fillsOfOrders, class{Instrument: f.Instrument, Late: f.OrderID <= c.earlierOrders}, sortKey{f.OrderID, position})
	}
	if amends {
		add(amendments, class{}, sortKey{f.OrderID, c.market.Index()<<1 | bit(f.Qty > 0)})
	}
}

// FillPosition returns the number by which a session's fills are sorted: twice the match number,
// plus 1 for the incoming order's fill. The method book.Market.WebFills uses the same number.
func FillPosition(f *book.WebFill) uint64 { return 2*f.Match + bit(!f.Resting) }

func bit(set bool) uint64 {
	if set {
		return 1
	}
	return 0
}
