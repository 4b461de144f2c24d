package week

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
)

// judgeOrders follows each order through its owner's reports, and compares those that stay open
// with the feed's book.
func (j *judge) judgeOrders(views []view) {
	lives, orders := map[string][]report{}, map[string]*order{}
	for _, o := range j.orders {
		orders[o.id] = o
	}
	for _, v := range views {
		for _, r := range v.reports {
			if o := orders[r.order]; o != nil && o.client == v.name {
				lives[o.id] = append(lives[o.id], r)
			} else if !v.dropCopy {
				j.find(checkClients, "%s got a report (150=%c) of the order %q, which it did not send", v.name, r.kind, r.order)
			}
		}
	}
	open := map[level]int64{}
	maps.Copy(open, j.overREST)
	for _, o := range j.orders {
		if last, taken := j.judgeOrder(o, lives[o.id]); taken && last.open > 0 && !o.hidden {
			open[level{o.symbol, o.side, last.price}] += last.open
		}
	}
	for _, match := range j.matches {
		j.judgeDayOf(j.trades[match], orders)
	}
	j.judgeBook(open)
}

// goodThrough is the last day on which the order may trade; false: it has none.
func (o *order) goodThrough() (day int, ends bool) {
	return o.lastDay + o.goodDays, o.timeInForce != tillCancelled
}

// judgeOrder returns the last report that changed the order, and whether the exchange took it.
func (j *judge) judgeOrder(o *order, reports []report) (last report, taken bool) {
	var entered int
	var filled int64
	var statuses []report
	why := "it has no answer"
	for _, r := range reports {
		if undone := j.trades[r.undoes]; undone != nil {
			filled -= undone.quantity
		}
		switch r.kind {
		case execRejected: // also the answer to a resent order that must not be carried out
			why = "it was rejected: " + r.text
			continue
		case execStatus:
			if !o.resent {
				statuses = append(statuses, r)
			} else if r.orderID != last.orderID || r.filled != last.filled || r.open != last.open {
				j.find(checkClients, "order %s has the status %v after the report %v", o.id, r, last)
			}
			continue
		case execNew:
			entered++
		case execTrade:
			filled += r.lastQty
		case execCancelled:
			if entered > 0 && r.orderID != last.orderID {
				j.find(checkClients, "order %s has OrderID %d, but its cancel ended %d", o.id, last.orderID, r.orderID)
			}
		case execExpired:
			j.judgeExpiry(o, r.time)
		}
		if r.account != o.account || r.symbol != o.symbol || r.side != o.side {
			j.find(checkClients, "order %s has Account %q, Symbol %s and Side %c, but its report (150=%c) %q, %s and %c",
				o.id, o.account, o.symbol, o.side, r.kind, r.account, r.symbol, r.side)
		}
		if r.undoes != 0 && strings.Contains(r.text, "no longer known") {
			r.filled = filled
		}
		last = r
	}
	switch day, ends := o.goodThrough(); {
	case entered == 0 && last.kind == 0 && o.refused:
	case entered == 0:
		j.find(checkClients, "order %s was not acknowledged: %s", o.id, why)
	case entered > 1:
		j.find(checkTwice, "order %s was entered %d times", o.id, entered)
	case filled > o.quantity:
		j.find(checkTwice, "order %s is for %d, and %d were filled", o.id, o.quantity, filled)
	case filled != last.filled:
		j.find(checkClients, "order %s has fills of %d, but its last report says %d", o.id, filled, last.filled)
	case last.open > 0 && ends && day < len(j.days)-1:
		j.find(checkOutlived, "order %s is open for its owner, though session %s has ended", o.id, j.days[day].session)
	}
	for _, s := range statuses { // the drill asks only for orders that have ended
		if s.orderID != last.orderID || s.filled != last.filled || s.open != 0 {
			j.find(checkClients, "order %s had OrderID %d and ended with %d filled, but its status has %d, %d filled and %d open",
				o.id, last.orderID, last.filled, s.orderID, s.filled, s.open)
		}
	}
	return last, entered > 0
}

// judgeExpiry checks the time at which an order expired; it is zero over OUCH.
func (j *judge) judgeExpiry(o *order, at time.Time) {
	if o.closed {
		return
	}
	day := o.firstDay + o.goodDays
	if o.timeInForce == tillCancelled || day >= len(j.days)-1 {
		j.find(checkEarly, "order %s expired, though it is good beyond the week", o.id)
	} else if ends := j.days[day].ends; !at.IsZero() && at.Before(ends.Add(-time.Millisecond)) {
		j.find(checkEarly, "order %s expired at %s, but is good until %s",
			o.id, at.UTC().Format(time.RFC3339), ends.UTC().Format(time.RFC3339))
	}
}

// judgeDayOf checks that both orders of a trade were still good. The trade's session does not
// always tell: a cluster that starts after midnight might trade before it begins the new day. Then
// the other order, which was sent after midnight, tells.
func (j *judge) judgeDayOf(a *agreed, orders map[string]*order) {
	day, both := a.day, []*order{orders[a.fills[buy].order], orders[a.fills[sell].order]}
	both = slices.DeleteFunc(both, func(o *order) bool { return o == nil })
	for _, o := range both {
		day = max(day, o.firstDay)
	}
	for _, o := range both {
		if through, ends := o.goodThrough(); ends && day > through {
			j.find(checkOutlived, "order %s ended with session %s, but made trade %d on a later day",
				o.id, j.days[through].session, a.match)
		}
	}
}

// judgeBook compares the clients' open orders with the book of the feed's last session.
func (j *judge) judgeBook(open map[level]int64) {
	all := maps.Clone(open)
	maps.Copy(all, j.book)
	for _, l := range slices.SortedFunc(maps.Keys(all), func(a, b level) int {
		return cmp.Or(cmp.Compare(a.symbol, b.symbol), cmp.Compare(a.price, b.price), cmp.Compare(a.side, b.side))
	}) {
		if open[l] != j.book[l] {
			j.find(checkFeed, "%ss of %s at %s: the feed's book has %d shares, the clients have %d open",
				role(l.side), l.symbol, price(l.price), j.book[l], open[l])
		}
	}
}
