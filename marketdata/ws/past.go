package ws

import (
	"fmt"
	"slices"
	"sort"

	"exchange/marketdata/depth"
)

// past is a book by price as it was: the book of now with the events since taken back, and then
// applied again one after the other.
type past struct {
	bids, asks []depth.Level // the best first
	sequence   uint64        // that the client is told as the one before the next update
}

// beginOf gives the ring's number of the first record of the command that a sequence number belongs
// to; of the first of all for 0.
func (m *Market) beginOf(p *Product, after uint64) (uint64, error) {
	for n := p.last; ; {
		r := m.ring.at(n)
		if r == nil {
			return 0, fmt.Errorf("%w: the command of event %d of %s is no longer kept; take a snapshot", ErrTooOld,
				after, p.ID)
		}
		if r.begins && r.sequence <= max(after, 1) {
			return n, nil
		}
		n = r.prev
	}
}

// bookBefore gives the book as it was before the command that a sequence number belongs to, and the
// ring's number of that command's first record.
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

// bookNow copies the book by price.
func (p *Product) bookNow() *past {
	bids, asks := p.book.Depth()
	return &past{bids: p.book.AppendBids(nil, bids), asks: p.book.AppendAsks(nil, asks), sequence: p.sequence}
}

// level gives the level that an event changed, and by how many shares; shown false: none.
func (r *record) level() (l priceLevel, shares int64, shown bool) {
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

// apply makes an event's change, or takes it back with times -1.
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

// find gives the side of a level, and where it is or belongs there.
func (b *past) find(l priceLevel) (levels *[]depth.Level, i int, found bool) {
	levels = &b.asks
	behind := func(i int) bool { return (*levels)[i].Price >= l.price }
	if l.side == 'B' {
		levels = &b.bids
		behind = func(i int) bool { return (*levels)[i].Price <= l.price }
	}
	i = sort.Search(len(*levels), behind)
	return levels, i, i < len(*levels) && (*levels)[i].Price == l.price
}

// Shares is what is at a level.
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
