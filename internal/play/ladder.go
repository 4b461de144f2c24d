package play

import (
	"cmp"
	"slices"

	"exchange/book"
)

// ladder has the recorded orders of one side by price, and at each price in the order of arrival.
type ladder struct {
	// levels is sorted so that the best price is last, where most changes happen.
	levels []*level
}

// level is the queue at one price. It is never empty.
type level struct {
	ladder      *ladder
	first, last *recordedOrder
}

// rank returns a number that is higher for a better price of a side.
func rank(side book.Side, price int64) int64 {
	if side == book.Sell {
		return -price
	}
	return price
}

func opposite(side book.Side) book.Side { return 1 - side }

func (l *ladder) search(s *step) (index int, found bool) {
	return slices.BinarySearchFunc(l.levels, rank(s.side, s.price), func(at *level, wanted int64) int {
		return cmp.Compare(rank(s.side, at.first.price), wanted)
	})
}

// best returns the first order at the best price, or nil.
func (l *ladder) best() *recordedOrder {
	if len(l.levels) == 0 {
		return nil
	}
	return l.levels[len(l.levels)-1].first
}

// worst returns the first order at the worst price, or nil.
func (l *ladder) worst() *recordedOrder {
	if len(l.levels) == 0 {
		return nil
	}
	return l.levels[0].first
}

// lastAt returns the last order at a step's price, or nil.
func (l *ladder) lastAt(s *step) *recordedOrder {
	index, found := l.search(s)
	if !found {
		return nil
	}
	return l.levels[index].last
}

// push puts an order at the end of its queue.
func (l *ladder) push(o *recordedOrder) {
	index, found := l.search(&o.step)
	if !found {
		o.level = &level{ladder: l, first: o, last: o}
		l.levels = slices.Insert(l.levels, index, o.level)
		return
	}
	o.level = l.levels[index]
	o.ahead = o.level.last
	o.ahead.behind = o
	o.level.last = o
}

// unlink takes an order out of its ladder, if it is in one.
func (o *recordedOrder) unlink() {
	at := o.level
	switch {
	case at == nil:
	case at.first == at.last:
		index, _ := at.ladder.search(&o.step)
		at.ladder.levels = slices.Delete(at.ladder.levels, index, index+1)
	case at.first == o:
		at.first, o.behind.ahead = o.behind, nil
	case at.last == o:
		at.last, o.ahead.behind = o.ahead, nil
	default:
		o.ahead.behind, o.behind.ahead = o.behind, o.ahead
	}
	o.level, o.ahead, o.behind = nil, nil, nil
}
