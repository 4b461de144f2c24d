package ws

import (
	"fmt"
	"slices"
	"sort"

	"exchange/marketdata/depth"
)

// past is an earlier state of a product's price levels. It is made by copying the current levels
// and undoing the newer events. A replay then applies those events again, one by one.
type past struct {
	bids, asks []depth.Level // best price first
	sequence   uint64        // the prev_sequence of the next update
}

// beginOf finds the command that caused the product's event with the given sequence number. For the
// sequence number 0, it finds the product's first command. It returns the position, in the ring
// buffer of events, of the product's first event in that command. The error wraps ErrTooOld if that
// event has been overwritten.
func (m *Market) beginOf(p *Product, after uint64) (uint64, error) {
	for n := p.last; ; {
		r := m.ring.at(n)
		if r == nil {
			return 0, fmt.Errorf("%w: the command of event %d of %s is no longer kept; take a snapshot", ErrTooOld,
				after, p.ID)
		}
		// The event "listed" changes no level, so a client that has only that event can do without.
		if r.begins && (r.sequence <= max(after, 1) || m.showsMakers && after == 1 && r.sequence == 2) {
			return n, nil
		}
		n = r.prev
	}
}

// bookBefore rebuilds the product's price levels as they were before the command that caused the
// event with the given sequence number. It also returns where a replay must start: the position, in
// the ring buffer of events, of the product's first event in that command.
func (m *Market) bookBefore(p *Product, after uint64) (uint64, *past, error) {
	begin, err := m.beginOf(p, after)
	if err != nil {
		return 0, nil, err
	}
	b := p.bookNow()
	b.sequence = after
	for n := p.last; n >= begin && n > 0; {
		r := m.ring.at(n)
		b.apply(r, -1)
		n = r.prev
	}
	return begin, b, nil
}

// bookNow returns a copy of the product's current price levels.
func (p *Product) bookNow() *past {
	bids, asks := p.book.Depth()
	return &past{bids: p.book.AppendBids(nil, bids), asks: p.book.AppendAsks(nil, asks), sequence: p.sequence}
}

// level returns the price level that an event changed, and the change in shares. It returns false
// if the event changed no visible level.
func (r *record) level() (l priceLevel, shares int64, shown bool) {
	if r.unseen {
		return l, 0, false
	}
	switch r.kind {
	case opened:
		shares = int64(r.size)
	case matched, canceled:
		shares = -int64(r.size)
	case changed:
		shares = int64(r.size) - int64(r.before)
	}
	return priceLevel{r.side, r.price}, shares, r.kind == opened || r.kind == canceled || r.kind == changed ||
		r.kind == matched && r.orderKind == byReference
}

// apply applies an event to the levels if the parameter times is 1, and undoes the event if it is
// -1.
func (b *past) apply(r *record, times int64) {
	l, shares, shown := r.level()
	if !shown {
		return
	}
	levels, i, found := b.find(l)
	if !found {
		*levels = slices.Insert(*levels, i, depth.Level{Price: l.price})
	}
	at := &(*levels)[i]
	at.Shares = uint64(int64(at.Shares) + times*shares)
	if at.Shares == 0 {
		*levels = slices.Delete(*levels, i, i+1)
	}
}

// find returns the levels of l's side, and the index at which l is or would be inserted.
func (b *past) find(l priceLevel) (levels *[]depth.Level, i int, found bool) {
	levels = &b.asks
	atOrWorse := func(i int) bool { return (*levels)[i].Price >= l.price }
	if l.side == 'B' {
		levels = &b.bids
		atOrWorse = func(i int) bool { return (*levels)[i].Price <= l.price }
	}
	i = sort.Search(len(*levels), atOrWorse)
	return levels, i, i < len(*levels) && (*levels)[i].Price == l.price
}

// Shares returns the quantity at a price level, or 0 if there is no such level.
func (b *past) Shares(side byte, price uint32) uint64 {
	if levels, i, found := b.find(priceLevel{side, price}); found {
		return (*levels)[i].Shares
	}
	return 0
}

// AppendBids appends the best n bids.
func (b *past) AppendBids(dst []depth.Level, n int) []depth.Level {
	return append(dst, b.bids[:min(n, len(b.bids))]...)
}

// AppendAsks appends the best n asks.
func (b *past) AppendAsks(dst []depth.Level, n int) []depth.Level {
	return append(dst, b.asks[:min(n, len(b.asks))]...)
}
