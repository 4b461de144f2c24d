package ledger

import (
	"math"
	"slices"

	"exchange/book"
)

// WebQuery selects ended orders or fills of a participant's web session, from the records.
type WebQuery struct {
	Participant string
	// Since is as in book.Accounts. The answer knows of all commands up to the index Through.
	Since, Through uint64
	// Instruments tells of each number whether it is wanted; nil: all are. Order wants only the
	// fills of one order.
	Instruments []bool
	Order       uint64
	// Account selects the items of one account, unless it is empty.
	Account book.ClientID
	// The items lie between the ids or positions Low and High, and from the time From to before To,
	// ns. The answer has the highest Limit ones, falling, or the lowest ones, Rising.
	Low, High uint64
	From, To  int64
	Limit     int
	Rising    bool
}

// WebPage is the answer to a WebQuery.
type WebPage[T any] struct {
	Items []T
	// LacksUntil is the time up to which the page may lack items because the records do, ns; 0: it
	// is whole.
	LacksUntil int64
}

func (q *WebQuery) owner(l list) owner { return owner{l, q.Participant, q.Since} }

func (q *WebQuery) search(l list) search {
	s := search{owner: q.owner(l), low: place{q.Low, 0}, high: place{q.High, 0}, from: q.From, to: q.To,
		limit: q.Limit, rising: q.Rising, account: unpadded(&q.Account)}
	if q.Instruments != nil {
		s.wants = func(c *class) bool { return int(c.Instrument) < len(q.Instruments) && q.Instruments[c.Instrument] }
	}
	return s
}

func (p *WebPage[T]) note(found result) {
	if found.lacks != nil {
		p.LacksUntil = max(p.LacksUntil, found.lacks.to.Time)
	}
}

// changes returns the cancels or amendments whose places begin with a number from a to b, or from b
// to a. times are the earliest and the latest of the trades that they can be about.
func (p *WebPage[T]) changes(r *Reader, q *WebQuery, l list, a, b uint64, times [2]int64) (all []book.WebFill, _ error) {
	s := everything(q.owner(l), place{min(a, b) - 1, math.MaxUint64}, place{max(a, b) + 1, 0})
	s.changed = times
	found, err := r.store.find(s, q.Through)
	p.note(found)
	for _, it := range found.items {
		all = append(all, valueOf[book.WebFill](it.data()))
	}
	return all, err
}

// EndedOrders answers a query with orders. It needs HasRecords.
func (r *Reader) EndedOrders(q WebQuery) (p WebPage[book.WebOrder], _ error) {
	found, err := r.store.find(q.search(endedOrders), q.Through)
	p.note(found)
	if len(found.items) == 0 {
		return p, err
	}
	p.Items = make([]book.WebOrder, len(found.items))
	times := [2]int64{math.MaxInt64, 0}
	for i, it := range found.items {
		p.Items[i] = valueOf[book.WebOrder](it.data())
		times = [2]int64{min(times[0], p.Items[i].Ended), max(times[1], p.Items[i].Ended)}
	}
	changes, err := p.changes(r, &q, amendments, p.Items[0].ID, p.Items[len(p.Items)-1].ID, times)
	for _, f := range changes {
		if at := slices.IndexFunc(p.Items, func(o book.WebOrder) bool { return o.ID == f.OrderID }); at >= 0 {
			o := &p.Items[at]
			o.Cum += f.Qty
			o.Value += f.Price * f.Qty
			o.Fee += f.Fee
		}
	}
	return p, err
}

// Fills answers a query with fills, without those of cancelled trades. It needs HasRecords.
func (r *Reader) Fills(q WebQuery) (p WebPage[book.WebFill], _ error) {
	s := q.search(fills)
	if q.Order != 0 {
		s.owner.List, s.low, s.high = fillsOfOrders, place{q.Order, q.Low}, place{q.Order, q.High}
	}
	for {
		found, err := r.store.find(s, q.Through)
		p.note(found)
		if len(found.items) == 0 {
			return p, err
		}
		standing, err := r.standing(&p, &q, found.items)
		p.Items = append(p.Items, standing...)
		if err != nil || len(found.items) < s.limit || len(p.Items) == q.Limit {
			return p, err
		}
		last := found.items[len(found.items)-1].place()
		if q.Rising {
			s.low = last
		} else {
			s.high = last
		}
		s.limit = q.Limit - len(p.Items)
	}
}

// standing returns the fills of some items whose trades were not cancelled.
func (r *Reader) standing(p *WebPage[book.WebFill], q *WebQuery, items []item) ([]book.WebFill, error) {
	all := make([]book.WebFill, len(items))
	times := [2]int64{math.MaxInt64, 0}
	for i, it := range items {
		all[i] = valueOf[book.WebFill](it.data())
		times = [2]int64{min(times[0], all[i].Time), max(times[1], all[i].Time)}
	}
	changes, err := p.changes(r, q, cancels, all[0].Match, all[len(all)-1].Match, times)
	cancelled := map[uint64]bool{}
	for _, f := range changes {
		cancelled[f.Match] = true
	}
	return slices.DeleteFunc(all, func(f book.WebFill) bool { return cancelled[f.Match] }), err
}
